# Shared by the entry scripts of the image. All paths are below $MOLDAU_ROOT, which is empty in the image and a scratch
# folder in its test.

root="${MOLDAU_ROOT:-}"
. "$root/usr/lib/moldau/secrets.sh"

# A cluster id that the apache/kafka image uses when CLUSTER_ID is not given.
default_cluster_id="5L6g3nShT-eMCtK--X86sw"

# Variables with the prefix that are not settings: those of the apache/kafka image, and two that declare topics.
not_settings=" KAFKA_VERSION KAFKA_HEAP_OPTS KAFKA_LOG4J_OPTS KAFKA_OPTS KAFKA_JMX_OPTS \
KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS KAFKA_LOG4J_ROOT_LOGLEVEL KAFKA_LOG4J_LOGGERS \
KAFKA_TOOLS_LOG4J_LOGLEVEL KAFKA_JMX_HOSTNAME KAFKA_JMX_PORT \
KAFKA_CREATE_TOPICS KAFKA_CREATE_TOPICS_SEPARATOR "

# Compose files for bitnami/kafka write settings as KAFKA_CFG_NAME, and keep data below /bitnami.
take_bitnami_variables() {
  local variable name
  for variable in ${!KAFKA_CFG_@}; do
    name="KAFKA_${variable#KAFKA_CFG_}"
    if [ -z "${!name:-}" ]; then export "$name=${!variable}"; fi
    unset "$variable"
  done
  if [ -n "${KAFKA_KRAFT_CLUSTER_ID:-}" ]; then export CLUSTER_ID="${CLUSTER_ID:-$KAFKA_KRAFT_CLUSTER_ID}"; fi
  unset KAFKA_KRAFT_CLUSTER_ID KAFKA_ENABLE_KRAFT
}
take_bitnami_variables

# Prints the setting that a variable stands for: one underscore is a dot, two an underscore, three a
# dash, and every KAFKA_ in the name goes.
setting_of() {
  local name="${1//KAFKA_/}"
  name="${name,,}"
  name="${name//_/.}"
  name="${name//.../-}"
  printf '%s' "${name//../_}"
}

# Exports NAME=value arguments; they win over variables.
export_arguments() {
  local argument
  for argument in "$@"; do
    case "$argument" in
      [A-Za-z_]*=*) export "${argument?}" ;;
      *) echo "moldau: ignoring the argument \"$argument\"; NAME=value sets a variable" >&2 ;;
    esac
  done
}

# Prints the KAFKA_ variables as lines of a properties file.
properties_of_environment() {
  local variable value
  for variable in ${!KAFKA_@}; do
    case "$not_settings" in *" $variable "*) continue ;; esac
    [ "$variable" = KAFKA_ ] && continue
    value="${!variable}"
    value="${value//\\/\\\\}"
    printf '%s=%s\n' "$(setting_of "$variable")" "${value//$'\n'/\\n}"
  done
}

# Whether a properties file has this setting.
sets() {
  [ -f "$2" ] && grep -qE "^[[:space:]]*${1//./\\.}[[:space:]]*[=:[:space:]]" "$2"
}

# Prints the last value of a setting in a properties file.
value_in() {
  sed -nE "s/^[[:space:]]*${1//./\\.}[[:space:]]*[=:[:space:]][[:space:]]*(.*)$/\1/p" "$2" | tail -n 1
}

# The data directory without log.dirs: a folder that is mounted where the original image keeps its data, or the declared
# volume.
default_data_dir() {
  if [ -d "$root/bitnami" ]; then mkdir -p "$root/bitnami/kafka/data"; fi
  local folder
  for folder in "$@" /bitnami/kafka/data; do
    if [ -d "$root$folder" ]; then
      printf '%s' "$root$folder"
      return
    fi
  done
  printf '%s' "$root/var/lib/kafka/data"
}

# Prints the defaults of a node in a container. They advertise the listener PLAINTEXT; with listeners of other names the
# advertised address is left out.
single_node() {
  local listeners="${KAFKA_LISTENERS:-}"
  if [ -z "$listeners" ] && [ -f "$1" ]; then listeners="$(value_in listeners "$1")"; fi
  case "$listeners" in
    "" | *PLAINTEXT://*) cat "$root/usr/lib/moldau/node.properties" ;;
    *) grep -v '^advertised' "$root/usr/lib/moldau/node.properties" ;;
  esac
}

# Prints the path $1 if its folder is writable, or else a path in a temporary folder. With `docker run --read-only` only
# /dev/shm is writable. Each script of one start gets the same answer.
writable_path() {
  local folder
  if [ -w "${1%/*}" ]; then
    printf '%s' "$1"
    return
  fi
  for folder in "${TMPDIR:-$root/tmp}" "$root/dev/shm"; do
    if [ -w "$folder" ]; then
      (umask 077 && mkdir -p "$folder/moldau-$UID")
      printf '%s' "$folder/moldau-$UID/${1##*/}"
      return
    fi
  done
  echo "moldau: there is no writable folder for ${1##*/}; mount one at /tmp" >&2
  return 1
}

# Writes the configuration of the node to $1. $2 is a mounted server.properties, which may be missing;
# the others are folders for default_data_dir. With process.roles the settings describe a whole node; without it they
# change single settings of the defaults. The file has no variables: `moldau start` reads them, and they win.
write_configuration() {
  local file="$1" mounted="$2"
  shift 2
  {
    if [ -z "${KAFKA_LOG_DIRS:-}${KAFKA_LOG_DIR:-}" ] && ! sets log.dirs "$mounted" && ! sets log.dir "$mounted"; then
      echo "log.dirs=$(default_data_dir "$@")"
    fi
    if [ -z "${KAFKA_PROCESS_ROLES:-}" ] && ! sets process.roles "$mounted"; then
      single_node "$mounted"
    fi
    if [ -f "$mounted" ]; then cat "$mounted"; fi
  } > "$file.new"
  mv "$file.new" "$file"
}

# Starts the node with the configuration in $1. Existing data keeps its cluster id, as in the original images; Moldau
# would refuse to start with another CLUSTER_ID.
start_node() {
  local file="$1" directories="${KAFKA_LOG_DIRS:-${KAFKA_LOG_DIR:-}}"
  if [ -z "$directories" ]; then directories="$(value_in log.dirs "$file")"; fi
  if [ -z "$directories" ]; then directories="$(value_in log.dir "$file")"; fi
  if [ -f "${directories%%,*}/meta.properties" ]; then unset CLUSTER_ID; fi
  take_secrets
  exec moldau start "$file"
}
