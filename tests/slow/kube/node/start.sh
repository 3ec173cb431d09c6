#!/usr/bin/env bash
# Process 1 of the namespaces of isolate.sh: starts Kubernetes, then runs the command. It must never
# change a setting of the machine.
set -euo pipefail
[ $$ = 1 ] || { echo "start this with isolate.sh" >&2; exit 1; }
repository=$PWD
export PATH=$PWD/tests/slow/kube/node/bin:$PWD/target/tools/kube/bin:$PATH:/usr/sbin KUBECONFIG=/var/lib/admin.conf
export KUBECACHEDIR=/var/lib/cache HELM_{CACHE,CONFIG,DATA}_HOME=/var/lib/helm CONTAINERD_NAMESPACE=k8s.io
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
hostname node1

# Mounts: cut off from the machine first, then shared among ourselves, as the kubelet wants.
mount -n --make-rprivate /
umount -n -R -l /sys
mount -n -t sysfs sysfs /sys
mount -n -t tmpfs tmpfs /sys/fs/cgroup
# Mounted anew, each hierarchy shows only our subtree.
while IFS=: read -r _ controller _; do
  if [ "$controller" ]; then
    mount -n --mkdir -t cgroup -o "${controller/#name=/none,name=}" none "/sys/fs/cgroup/${controller#name=}"
  else
    mount -n --mkdir -t cgroup2 none /sys/fs/cgroup/unified
  fi
done </proc/self/cgroup
mount -n -t tmpfs tmpfs /run
mount --bind target/kube-logs /var/log
mount --bind "$1" /var/lib
cd /var/lib
ln -s "$repository/tests/slow/kube/node" node
ln -s "$repository/target/tools/kube/deb" deb
# The kubelet would set these for the whole machine. It finds files with the values that it wants.
for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  name=${pair%=*}
  echo "${pair#*=}" >"${name##*/}"
  mount --bind "${name##*/}" "/proc/sys/$name"
done
mount --make-rshared /

# A bridge without ports has the node's address and the default route. Nothing leads out.
ip link set lo up
ip link add node0 type bridge
ip address add 10.200.0.1/24 dev node0
ip link set node0 up
ip route add default via 10.200.0.254 dev node0
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables

# All daemons together get one share of the processor. Otherwise each thread outweighs all pods.
mkdir /sys/fs/cgroup/cpu/daemons
echo $$ >/sys/fs/cgroup/cpu/daemons/cgroup.procs

for name in ca accounts api admin node; do openssl ecparam -name prime256v1 -genkey -noout -out $name.key; done
openssl req -x509 -new -key ca.key -subj /CN=kube-test -out ca.crt
sign() { # name, subject, extension
  openssl req -new -key "$1.key" -subj "$2" |
    openssl x509 -req -CA ca.crt -CAkey ca.key -extfile <(echo "$3") -out "$1.crt" 2>/dev/null
}
sign api /CN=api subjectAltName=IP:10.200.0.1,IP:127.0.0.1
sign admin /O=system:masters/CN=admin extendedKeyUsage=clientAuth
sign node /O=system:nodes/CN=system:node:node1 extendedKeyUsage=clientAuth
for name in admin node; do (umask 077 && sed "s/USER/$name/g" node/kubeconfig.yaml >$name.conf); done

start() { "$@" >"/var/log/$1.log" 2>&1 & }
wait_for() {
  until "$@" &>/dev/null; do
    [ $SECONDS -lt 400 ] || { echo "gave up waiting for $*: see target/kube-logs" >&2; exit 1; }
    sleep 1
  done
}
start containerd --config node/containerd.toml
start etcd --data-dir etcd --unsafe-no-fsync --experimental-watch-progress-notify-interval=1s --log-level warn
start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=10.200.0.1 \
  --service-cluster-ip-range=10.96.0.0/24 --authorization-mode=Node,RBAC --client-ca-file=ca.crt \
  --tls-cert-file=api.crt --tls-private-key-file=api.key \
  --kubelet-client-certificate=admin.crt --kubelet-client-key=admin.key \
  --kubelet-preferred-address-types=InternalIP --service-account-issuer=https://kubernetes.default.svc \
  --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key
wait_for ctr version
for image in pause postgres redis; do python3 node/image.py $image | ctr images import - >/dev/null; done
# The archive of run.sh has only a tag. Its name needs the prefix that containerd gives to short names.
redis=$(ctr images list --quiet | grep /redis:)
ctr images import --base-name "${redis%/*}/frontdesk" "$repository/target/image.oci.tar" >/dev/null
wait_for kubectl get --raw /readyz
# Each controller has an account of its own, as in real clusters. The chart's policies rely on that.
start kube-controller-manager --kubeconfig=admin.conf --leader-elect=false --secure-port=0 --use-service-account-credentials \
  --service-account-private-key-file=accounts.key --root-ca-file=ca.crt \
  --flex-volume-plugin-dir=/var/lib/plugins --node-monitor-grace-period=5m
start kube-scheduler --kubeconfig=admin.conf --leader-elect=false --secure-port=0
start kubelet --config=node/kubelet.yaml --kubeconfig=node.conf --node-ip=10.200.0.1
wait_for kubectl wait --for=condition=Ready node/node1
start kube-proxy --config=node/proxy.yaml
start coredns -conf node/Corefile
start python3 node/policies.py /var/lib 10.200.0.1 10.244.0.0/24
# These volumes stand in for a provisioner.
for volume in {1..24}-ReadWriteOnce{,Pod}; do
  mkdir -p "volumes/${volume,,}"
  sed "s/NAME/${volume,,}/; s/MODE/${volume#*-}/" node/volume.yaml
done | kubectl create -f node/storage-class.yaml -f - >/dev/null
wait_for kubectl get serviceaccount default
echo "Kubernetes is ready after $SECONDS s"

cd "$repository"
"${@:2}"
