apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
clientConnection: {kubeconfig: /var/lib/admin.conf}
clusterCIDR: 10.244.0.0/24
oomScoreAdj: 0
# 0: leave the kernel's (machine-wide) size of the table alone.
conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
