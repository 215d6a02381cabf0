image: {digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
commonLabels: {team: platform}
proxy: {https: "http://proxy.corp:3128", except: [corp.example]}
podSecurityContext: {runAsUser: 54321, runAsGroup: 0, fsGroup: 54321}
node:
  extraVolumes: [{name: ca, configMap: {name: corp-ca}}]
  extraVolumeMounts: [{name: ca, mountPath: /etc/corp}]
