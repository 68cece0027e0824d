#!/usr/bin/env bash
# Creates the root of the container image: the programs of the Debian packages, their libraries, and a user.
# For scanners, it has dpkg's record and the copyright file of every package whose code is in it.
#
#   deploy/stage-image.sh PACKAGES ROOT     from the packages in the folder PACKAGES into the new folder ROOT
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly USER_ID=65532

if [[ $# -ne 2 || -e $2 ]]; then
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
packages=$1
root=$2
# Where scanners look in an image without dpkg: one file for each package.
records=$root/var/lib/dpkg/status.d

# record PACKAGE: copies what this machine knows about one of its packages.
record() {
  local name=${1%:*}
  dpkg-query --status "$1" >"$records/$name"
  dpkg-query --control-show "$1" md5sums >"$records/$name.md5sums"
  install -D -m 644 "/usr/share/doc/$name/copyright" "$root/usr/share/doc/$name/copyright"
}

# copy_libraries PROGRAM [LIBRARY]: copies its libraries and the loader, under the names that the program uses.
# LIBRARY: one that it loads while it runs.
copy_libraries() {
  local library file owner
  while read -r library; do
    file=$(realpath "$library")
    install -D -m 755 "$file" "$root$library"
    # dpkg knows some files of /usr/lib as files of /lib.
    owner=$(dpkg-query --search "*${file#/usr}")
    record "${owner%%: *}"
  done < <(LD_PRELOAD=${2:-} ldd "$1" | grep -o '/[^ ]*')
}

mkdir -p "$records"
for program in catamarand catamaran; do
  package=catamaran
  [[ $program == catamaran ]] || package=catamaran-broker
  dpkg-deb --fsys-tarfile "$packages/$package"_*.deb |
    tar -x -C "$root" --wildcards "./usr/bin/$program" "./usr/share/doc/$package/copyright*"
  { dpkg-deb --field "$packages/$package"_*.deb && echo 'Status: install ok installed'; } >"$records/$package"
  copy_libraries "$root/usr/bin/$program"
  # The libraries inside the program get records, too, because not every scanner reads Static-Built-Using.
  for copyright in "$root/usr/share/doc/$package"/copyright.*; do
    record "${copyright##*/copyright.}"
  done
done
# For the bucket, and for the keys of an OIDC provider. The command line verifies brokers by these authorities, too.
copy_libraries "$root/usr/bin/catamarand" libcurl.so.4
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
install -d "$root/usr/lib/ssl"
ln -s /etc/ssl/certs/ca-certificates.crt "$root/usr/lib/ssl/cert.pem"
record ca-certificates
# The release of Debian, whose advisories apply, and the licenses to which the copyright files refer.
cp --parents --recursive --dereference /etc/os-release /etc/debian_version /usr/share/common-licenses "$root"
record base-files
install -D -m 644 deploy/k8s/base/broker.toml "$root/etc/catamaran/broker.toml"
printf 'root:x:0:0:root:/:/sbin/nologin\ncatamaran:x:%d:%d:catamaran:/var/lib/catamaran:/sbin/nologin\n' \
  "$USER_ID" "$USER_ID" >"$root/etc/passwd"
printf 'root:x:0:\ncatamaran:x:%d:\n' "$USER_ID" >"$root/etc/group"
# Look up names in /etc/hosts first, because orchestrators write to it.
printf 'hosts: files dns\n' >"$root/etc/nsswitch.conf"
install -d -m 1777 "$root/tmp"
install -d -m 700 "$root/var/lib/catamaran"
# A new volume gets the owner and permissions of the folder on which it is mounted.
if [[ $(id -u) -eq 0 ]]; then chown "$USER_ID:$USER_ID" "$root/var/lib/catamaran"; fi
printf 'stage-image: %s in %s\n' "$(du -sh "$root" | cut -f 1)" "$root"
