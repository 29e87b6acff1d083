# A build without support for kubeconfig leaves out the files that read YAML.
set(reader no_kubeconfig.c)
set(yaml)
if(LEASEHOLD_KUBECONFIG)
  set(reader exec_yaml.c files.c kubeconfig.c yaml.c yaml_json.c)
  set(yaml PkgConfig::LEASEHOLD_YAML)
endif()
leasehold_module(kube account.c authorities.c certificates.c changed.c config.c credential.c entry.c exec.c exec_answer.c exec_config.c file.c given.c impersonate.c login.c names.c oidc.c overrides.c proxy.c token.c url.c ${reader}
  DEPENDS module_wire PkgConfig::LEASEHOLD_JANSSON ${yaml})
