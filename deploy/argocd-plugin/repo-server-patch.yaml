# Adds the plugin to the Deployment argocd-repo-server, see docs/gitops.md. Set both images.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: argocd-repo-server
spec:
  template:
    spec:
      initContainers:
      - name: leasehold-install
        image: REGISTRY/leasehold:0.1.16
        command: [/leasehold]
        args: [install, /opt/leasehold/leasehold]
        securityContext: &restricted
          runAsNonRoot: true
          runAsUser: 999   # Argo CD requires this user for a plugin
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          seccompProfile: {type: RuntimeDefault}
        volumeMounts:
        - {name: leasehold-bin, mountPath: /opt/leasehold}
      containers:
      - name: leasehold-plugin
        image: REGISTRY/argocd:v3.5.1   # the image of your repo-server, which has bash, Helm and kustomize
        command: [/var/run/argocd/argocd-cmp-server]
        env:
        - {name: PATH, value: "/opt/leasehold:/usr/local/bin:/usr/bin:/bin"}
        securityContext: *restricted
        volumeMounts:
        - {name: var-files, mountPath: /var/run/argocd}
        - {name: plugins, mountPath: /home/argocd/cmp-server/plugins}
        - {name: leasehold-plugin, mountPath: /home/argocd/cmp-server/config}
        - {name: leasehold-bin, mountPath: /opt/leasehold, readOnly: true}
        - {name: leasehold-tmp, mountPath: /tmp}
      volumes:
      - {name: leasehold-plugin, configMap: {name: leasehold-plugin}}
      - {name: leasehold-bin, emptyDir: {}}
      - {name: leasehold-tmp, emptyDir: {}}
