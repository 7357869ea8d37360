# The variables with which apache/kafka and confluentinc/cp-kafka name files in /etc/kafka/secrets.

# Prints the password in a file, without the byte order mark and the line ends that editors add. The Helm chart uses it too.
password_in() {
  local text
  case "$(od -An -N2 -tx1 "$1")" in
    " ff fe" | " fe ff") text="$(iconv -f UTF-16 -t UTF-8 "$1")" ;;
    *) text="$(cat "$1")" ;;
  esac
  text="${text#$'\xef\xbb\xbf'}"
  printf '%s' "${text//$'\r'/}"
}

# Replaces the variable $1, which names a file, by the setting $2, unless that is set. The command $3 makes the value
# from the path. A missing file does not end the start here, because perhaps no listener needs it.
take_secret() {
  local name="${!1:-}" path
  name="${name%$'\r'}"
  unset "$1"
  if [ -z "$name" ] || [ -n "${!2:-}" ]; then return; fi
  path="${MOLDAU_ROOT:-}/etc/kafka/secrets/$name"
  if [ ! -f "$path" ] || [ ! -r "$path" ]; then
    # The name is not printed, because people put the password itself there by mistake.
    echo "moldau: $1 must name a file in /etc/kafka/secrets that the user $(id -u) can read" >&2
    # The path of a missing trust store is passed on: without it a listener would trust the system's authorities.
    if [ "$3" = password_in ]; then return; fi
  fi
  export "$2=$("$3" "$path")"
}

take_secrets() {
  take_secret KAFKA_SSL_KEYSTORE_FILENAME KAFKA_SSL_KEYSTORE_LOCATION echo
  take_secret KAFKA_SSL_TRUSTSTORE_FILENAME KAFKA_SSL_TRUSTSTORE_LOCATION echo
  take_secret KAFKA_SSL_KEYSTORE_CREDENTIALS KAFKA_SSL_KEYSTORE_PASSWORD password_in
  take_secret KAFKA_SSL_KEY_CREDENTIALS KAFKA_SSL_KEY_PASSWORD password_in
  take_secret KAFKA_SSL_TRUSTSTORE_CREDENTIALS KAFKA_SSL_TRUSTSTORE_PASSWORD password_in
}
