---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-NAME }
spec:
  storageClassName: local
  capacity: { storage: 20Gi }
  accessModes: [MODE]
  local: { path: /var/lib/volumes/NAME }
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }]
