#!/usr/bin/env bash
# isolated-host.sh hold FOLDER: keeps namespaces and a cgroup until its input closes, and then removes them and FOLDER.
# isolated-host.sh enter FOLDER COMMAND…: runs a command in them.
set -o nounset -o errexit -o pipefail

folder="$2"

# Makes one cgroup in each hierarchy, below that of this process, and lists them in FOLDER/cgroups.
make_cgroups() {
  local controllers own mount type group
  while IFS=: read -r _ controllers own; do
    if [ -n "$controllers" ]; then type=cgroup; else type=cgroup2 controllers=rw; fi
    mount="$(findmnt --noheadings --first-only --output TARGET --types "$type" --options "$controllers")" || continue
    # In cgroup v2, a group with processes cannot give controllers to its children.
    if [ "$mount" = /sys/fs/cgroup ]; then own="${own%/*}"; fi
    group="$mount${own%/}/${folder##*/}"
    mkdir "$group"
    echo "$group $type $controllers $mount" >>"$folder/cgroups"
    if [ "$controllers" = cpuset ]; then
      cat "$group/../cpuset.cpus" >"$group/cpuset.cpus"
      cat "$group/../cpuset.mems" >"$group/cpuset.mems"
      echo 1 >"$group/cgroup.clone_children"
    fi
    mkdir "$group/programs"
  done </proc/self/cgroup
}

join_cgroups() {
  local group
  while read -r group _; do echo 0 >"$group/$1/cgroup.procs"; done <"$folder/cgroups"
}

clean_up() {
  local group
  while read -r group _; do
    # Each nsenter ends a moment after its command, and keeps the cgroup busy until then.
    for _ in {1..100}; do
      if find "$group" -depth -type d -delete 2>/dev/null; then break; fi
      sleep 0.1
    done
  done <"$folder/cgroups"
  rm -rf --one-file-system "$folder"
}

# cover PATH TEXT: shows the text instead of the file, in this mount namespace.
cover() {
  echo "$2" >"/run/${1##*/}"
  mount --bind -o ro "/run/${1##*/}" "$1"
}

protect_kernel() {
  local type controllers mount
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r _ type controllers mount; do
    mkdir -p "$mount"
    mount -t "$type" -o "$controllers" cgroup "$mount"
  done <"$folder/cgroups"

  # This setting belongs to the new network namespace.
  echo 1 >/proc/sys/net/ipv4/ip_forward
  mount --bind -o ro /proc/sys /proc/sys
  # The kubelet exits unless it finds these values or can write them. The kernel keeps its own.
  cover /proc/sys/vm/overcommit_memory 1
  cover /proc/sys/vm/panic_on_oom 0
  cover /proc/sys/kernel/panic 10
  cover /proc/sys/kernel/panic_on_oops 1
  cover /proc/sys/kernel/keys/root_maxkeys 1000000
  cover /proc/sys/kernel/keys/root_maxbytes 25000000
}

case "$1" in
  hold)
    touch "$folder/cgroups"
    trap clean_up EXIT
    make_cgroups
    (
      join_cgroups .
      echo "$BASHPID" >"$folder/pid"
      exec unshare --cgroup bash "$0" unshare "$folder"
    )
    ;;
  unshare)
    join_cgroups programs
    exec unshare --net --mount --uts --ipc --pid --fork --mount-proc --kill-child bash "$0" init "$folder"
    ;;
  init)
    # Only the first process of the new namespaces may change mounts.
    [ "$$" = 1 ]
    mount --no-mtab -t tmpfs tmpfs /run
    protect_kernel
    if [ -e /etc/resolv.conf ]; then cover /etc/resolv.conf "nameserver 127.0.0.1"; fi
    mount --bind "$folder" "$folder"
    mount -o remount,bind,ro /
    ip link set lo up
    touch "$folder/up"
    cat
    ;;
  enter)
    join_cgroups programs
    pid="$(<"$folder/pid")"
    # The command gets no variable of the user, such as the address of a real cluster.
    exec nsenter --target "$pid" --net --mount --uts --ipc --cgroup --pid="/proc/$pid/ns/pid_for_children" \
      env --ignore-environment --chdir="$folder" PATH="$PATH" HOME="$folder" TMPDIR=/run "${@:3}"
    ;;
esac
