# `leasehold inject` as a post-renderer of Helm 4, see docs/helm.md. `leasehold` must be on the PATH.
# Use it in every `helm upgrade`: an upgrade without it undoes the conversion.
apiVersion: v1
type: postrenderer/v1
name: leasehold
version: 0.1.16
runtime: subprocess
runtimeConfig:
  platformCommand:
  - command: sh
    args: ["${HELM_PLUGIN_DIR}/inject.sh"]
