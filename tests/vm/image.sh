#!/bin/sh
# image.sh FOLDER: builds `kernel` and `root.cpio`, a minimal system with systemd and Python. It has the Debian release of this machine, so
# that programs that were built here run there. The guest keeps all files in memory, and needs neither a disk nor kernel modules.
set -eu
python=$(cat "$(dirname "$0")/../../.python-version")
mkdir -p "$1"
cd "$1"
rm -rf --one-file-system root root.cpio ./*.deb

release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
# shellcheck disable=SC2016
source=$(apt-get indextargets --format 'deb $(REPO_URI) $(CODENAME) main' "Codename: $release" 'Origin: Debian' | sed 1q)
[ -n "$source" ] || { echo "image.sh: apt has no source for Debian $release: use Debian, and run apt-get update" >&2; exit 1; }

apt-get -qq -o APT::Sandbox::User=root download "$(apt-cache depends linux-image-amd64 | sed -n 's/^ *Depends: linux-image/linux-image/p')"
dpkg-deb --fsys-tarfile ./*.deb | tar -xO --wildcards './boot/vmlinuz-*' >kernel

mmdebstrap --quiet --variant=essential --include=systemd,libcurl4,libjansson4,libyaml-0-2,libevent-core-2.1-7 "$release" root "$source"
micromamba create -y -q --always-copy -p "$PWD/root/opt/python" -c conda-forge "python=$python"
ln -s /opt/python/bin/python3 root/usr/bin/python3
rm -rf root/usr/share/doc root/usr/share/locale root/usr/share/man root/etc/apt
# Units with mounts of their own need a root that is not the kernel's initial one.
cat >root/init <<'END'
#!/bin/sh
mount --bind / /mnt && cd /mnt && mount --move . / && exec /usr/sbin/chroot . /lib/systemd/systemd
END
chmod +x root/init
(cd root && find . | cpio --quiet -o -H newc) >root.new
mv root.new root.cpio
rm -rf --one-file-system root ./*.deb
