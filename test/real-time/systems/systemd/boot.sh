# The first process of the container. It runs in the container's folder and namespaces, and becomes systemd.
set -eu
mount -n --bind root root
cd root

mount -n -t proc proc proc
# As after the start of a machine, the node cannot rely on the page cache of the earlier boot.
cat proc/sys/kernel/random/uuid > ../boot-id
for path in sys sysrq-trigger irq bus fs; do
  if [ -e proc/$path ]; then mount -n --bind -o ro proc/$path proc/$path; fi
done
mount -n --bind -o ro ../boot-id proc/sys/kernel/random/boot_id
mount -n -t sysfs -o ro sysfs sys
mount -n -t cgroup2 cgroup2 sys/fs/cgroup
mount -n -t tmpfs -o mode=755 tmpfs run

mount -n -t tmpfs -o mode=755 tmpfs dev
for device in ../devices/*; do
  touch "dev/${device##*/}"
  mount -n --bind "$device" "dev/${device##*/}"
done
mkdir dev/pts
mount -n -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx

pivot_root . mnt
cd /
umount -n --lazy /mnt
# systemd leaves this step to the manager of a container.
mount -n --make-rshared /

# The test checks the isolation before it answers.
echo isolated
read -r _
exec env -i container=moldau-test /sbin/init < /dev/null > /dev/null 2>&1
