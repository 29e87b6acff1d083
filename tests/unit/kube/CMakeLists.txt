foreach(name authorities certificates changed config credential exec_answer impersonate kubeconfig login overrides proxy token url yaml_json)
  leasehold_unit_test(kube ${name})
endforeach()
