#!/bin/sh
# Runs at a machine's first boot: installs the package and the files beside this script, and starts the node.
set -eu
url=$1
sha256=$2
cd "$(dirname "$0")"

# With secret_command, the files arrive empty.
if [ -f fetch-secret.sh ]; then
    for file in secrets/*; do
        sh -eu fetch-secret.sh "${file#secrets/}" >"$file"
    done
fi

package=/var/cache/vigil.deb
curl --fail --silent --show-error --location --retry 10 --retry-connrefused --output "$package" "$url"
echo "$sha256  $package" | sha256sum --check
DEBIAN_FRONTEND=noninteractive apt-get install --yes -o DPkg::Lock::Timeout=600 "$package"

install -d -m 0750 -g vigil /etc/vigil/secrets
install -m 0640 -g vigil secrets/* /etc/vigil/secrets/
install -m 0640 -g vigil vigil.yaml /etc/vigil/vigil.yaml
rm -r secrets "$package"
vigil config check --env-file /etc/vigil/vigil.env /etc/vigil/vigil.yaml

# A node waits for the founder's machine as long as it takes, so only this script gives up.
systemctl enable vigil
systemctl restart --no-block vigil
vigil health --wait 15m
