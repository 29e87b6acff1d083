# A build without libyaml has the command, but rejects each input.
set(stream no_yaml.c)
set(yaml)
if(LEASEHOLD_KUBECONFIG)
  set(stream stream_read.c stream_write.c)
  set(yaml PkgConfig::LEASEHOLD_YAML)
endif()
leasehold_module(inject autoscalers.c capabilities.c command_line.c hazards.c history.c hooks.c inject.c kubelet.c network.c one_pod.c
  outlive.c own_roles.c pod.c pod_name.c pod_risks.c port.c pre_stop.c preflight.c probes.c readiness.c recreate.c report.c request.c
  resources.c rights.c risks.c rollout.c running.c scratch.c services.c tree.c triggers.c volumes.c workload.c ${stream}
  DEPENDS module_base PkgConfig::LEASEHOLD_JANSSON ${yaml})
