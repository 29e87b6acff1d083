# For `leasehold inject`: rejects updates that would start a worker without a lock beside another worker (docs/reference/inject.md). It needs
# Kubernetes 1.30 or newer, and an administrator of the cluster must apply it. It looks only at workloads that `inject` has wrapped, before or
# after the update, and at their Services. The last policy limits the Role that `inject` adds. Nothing here needs editing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: leasehold-stay-wrapped
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], resources: [deployments, statefulsets], operations: [UPDATE]}
  matchConditions:
  - name: wrapped
    expression: >-
      [oldObject, object].exists(o, o.spec.template.spec.containers.exists(c, c.?command[?0].orValue('') == '/.leasehold/bin/leasehold'))
  # dyn() reads a field that only one kind has, or only newer servers.
  - name: has-pods
    expression: oldObject.spec.replicas + oldObject.?status.?replicas.orValue(0) + dyn(oldObject).?status.?terminatingReplicas.orValue(0) > 0
  variables:
  - name: wasWrapped
    expression: oldObject.spec.template.spec.containers.exists(c, c.?command[?0].orValue('') == '/.leasehold/bin/leasehold')
  - name: isWrapped
    expression: object.spec.template.spec.containers.exists(c, c.?command[?0].orValue('') == '/.leasehold/bin/leasehold')
  # After a rejected update, Helm 3 compares with that revision, and removes nothing. A chart without a command then only restores its probes.
  - name: probesLeasehold
    expression: >-
      [oldObject, object].map(o, o.spec.template.spec.containers.exists(c, c.?ports.orValue([]).exists(p,
      p.?name.orValue('') == 'leasehold' &&
      dyn(c.?livenessProbe.?httpGet.?port.orValue('leasehold')) in [dyn('leasehold'), dyn(p.containerPort)] &&
      dyn(c.?readinessProbe.?httpGet.?port.orValue('leasehold')) in [dyn('leasehold'), dyn(p.containerPort)])))
  - name: losesProbes
    expression: variables.wasWrapped && variables.probesLeasehold[0] && !variables.probesLeasehold[1]
  # `kubectl set image` with '*' also sets the images of init containers. Each list has the old version, and then the new one.
  - name: workers
    expression: >-
      [oldObject, object].map(o, o.spec.template.spec.containers.filter(c, c.?command[?0].orValue('') == '/.leasehold/bin/leasehold'))
  - name: installers
    expression: "[oldObject, object].map(o, o.spec.template.spec.?initContainers.orValue([]).filter(c, c.name == 'leasehold-install'))"
  - name: hasOneImage
    expression: "[0, 1].map(at, variables.installers[at].exists(i, variables.workers[at].exists(w, w.image == i.image)))"
  - name: overwritesInstaller
    expression: >-
      !variables.hasOneImage[0] && variables.hasOneImage[1] &&
      variables.installers[0].exists(i, i.image != variables.installers[1][0].image)
  # A manifest or a rollback may choose one image for both. But an installer without a command would run the ENTRYPOINT of that image.
  - name: mayChooseOneImage
    expression: request.?options.?fieldManager.orValue('') != 'kubectl-set' && variables.installers[1].all(i, has(i.command))
  # The containers for which the new image was meant: the releaser, and those that had the worker's image, with any tag or digest.
  - name: untilTag
    expression: "'^(.*/)?[^:@]*'"  # a colon before the last slash belongs to the registry's port
  - name: ownContainers
    expression: >-
      (dyn(oldObject).spec.template.spec.containers + dyn(oldObject).spec.template.spec.initContainers).filter(c,
      c.name == 'leasehold-release' ||
      c.name != 'leasehold-install' && c.image.find(variables.untilTag) == variables.workers[0][0].image.find(variables.untilTag))
  # The old Pods end before a new one starts. More replicas would scale up the old ReplicaSet, even with Recreate.
  - name: endsOldPodsFirst
    expression: >-
      request.kind.kind == 'Deployment'
      ? dyn(object).spec.strategy.type == 'Recreate' && (object.spec.replicas <= 1 || object.spec.replicas <= oldObject.spec.replicas)
      : oldObject.spec.replicas <= 1 && object.spec.replicas <= 1
  - name: wasFirstStep
    expression: "request.kind.kind == 'Deployment' ? dyn(oldObject).spec.strategy.type == 'Recreate' : oldObject.spec.replicas == 1"
  - name: awaitsNewPod
    expression: >-
      oldObject.?status.?observedGeneration.hasValue() && oldObject.spec.replicas > 0 &&
      (oldObject.status.observedGeneration < oldObject.metadata.generation || oldObject.status.?updatedReplicas.orValue(0) == 0)
  validations:
  - expression: variables.isWrapped && !variables.losesProbes
    reason: Forbidden
    message: >-
      this update removes Leasehold or its probes, and several workers could run: pass the manifests through `leasehold inject` (with Helm,
      as the post-renderer), or roll back to a revision that has it. To remove Leasehold, first delete the workload with --cascade=foreground
  - expression: "!variables.overwritesInstaller || variables.mayChooseOneImage"
    reason: Forbidden
    messageExpression: >-
      "this update gives the application's image to leasehold-install, which needs Leasehold's: instead of '*', run `kubectl set image -n " +
      request.namespace + ' ' + request.kind.kind.lowerAscii() + '/' + request.name + ' ' +
      variables.ownContainers.map(c, c.name + '=' + variables.workers[1][0].image).join(' ') +
      '`. If your image has Leasehold, too, pass it as --image to the newest `leasehold inject`'
    # The server shows this instead if the text above exceeds 5 KiB.
    message: >-
      this update gives the application's image to leasehold-install, which needs Leasehold's: instead of '*', name each container that
      has your image, also leasehold-release
  - expression: variables.wasWrapped || variables.endsOldPodsFirst
    reason: Forbidden
    message: >-
      the running Pods hold no lock, so they would work beside the leader: first apply `leasehold inject` without --replicas and with one
      replica, and wait for the rollout
  - expression: "!(variables.wasWrapped && variables.wasFirstStep && variables.awaitsNewPod) || variables.endsOldPodsFirst"
    reason: Forbidden
    message: >-
      the last rollout has not replaced the old Pod, which may hold no lock: wait for `kubectl rollout status`, and then add standbys
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: leasehold-stay-wrapped
spec:
  policyName: leasehold-stay-wrapped
  validationActions: [Deny]
---
# Helm and kubectl write a Service before its workload, and do not undo this. So the Service of a rejected workload must be rejected, too.
# The server evaluates this policy for each Deployment in the namespace, as `params`. An error is ignored: until the server has read the
# Deployments, it would reject every Service.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: leasehold-stay-wrapped-deployment-services
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: apps/v1, kind: Deployment}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [services], operations: [UPDATE]}
  matchConditions:
  - name: changes-selector
    expression: has(oldObject.spec.selector) && has(object.spec.selector) && object.spec.selector != oldObject.spec.selector
  - name: has-pods
    expression: >-
      !has(params.metadata.deletionTimestamp) &&
      params.spec.replicas + params.?status.?replicas.orValue(0) + dyn(params).?status.?terminatingReplicas.orValue(0) > 0
  variables:
  - name: labels
    expression: params.spec.template.metadata.labels
  - name: command
    expression: >-
      (params.spec.template.spec.containers.filter(c, c.?command[?0].orValue('') == '/.leasehold/bin/leasehold').map(c, c.command) + [[]])[0]
  - name: was
    expression: oldObject.spec.selector
  - name: is
    expression: object.spec.selector
  - name: reachedLeader
    expression: >-
      variables.was.exists(k, '--label-pod=' + k + '=' + variables.was[k] in variables.command) &&
      variables.was.all(k, '--label-pod=' + k + '=' + variables.was[k] in variables.command || variables.labels[?k].orValue('') == variables.was[k])
  - name: reachedAll
    expression: variables.was.all(k, k in variables.labels && variables.labels[k] == variables.was[k])
  - name: reachesAll
    expression: variables.is.all(k, k in variables.labels && variables.labels[k] == variables.is[k])
  # WORKLOAD/STRATEGY/REPLICAS, from `leasehold inject`. A first step that leaves the label to the second step adds /one-pod.
  - name: rollout
    expression: object.metadata.?annotations[?'leasehold.dev/rollout'].orValue('').split('/')
  - name: removesStandbys
    expression: variables.rollout[0] == params.metadata.name && variables.rollout[?3].orValue('') == 'one-pod'
  - name: wraps
    expression: size(variables.command) == 0 && variables.rollout[0] == params.metadata.name && variables.reachedAll && !variables.reachesAll
  - name: isFirstStep
    expression: variables.rollout[1] == 'Recreate' && (int(variables.rollout[2]) <= 1 || int(variables.rollout[2]) <= params.spec.replicas)
  validations:
  - expression: "!(variables.reachedLeader && variables.reachesAll) || variables.removesStandbys"
    reason: Forbidden
    messageExpression: >-
      'this Service would also reach the standbys of ' + params.metadata.name +
      ': pass it through `leasehold inject` with the workload. To remove Leasehold, first delete the workload with --cascade=foreground'
  - expression: "!variables.wraps || variables.isFirstStep"
    reason: Forbidden
    messageExpression: >-
      'this Service would reach no Pod, since those of ' + params.metadata.name +
      ' hold no lock: first apply `leasehold inject` without --replicas and with one replica, and wait for the rollout'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: leasehold-stay-wrapped-deployment-services
spec:
  policyName: leasehold-stay-wrapped-deployment-services
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
# The same for StatefulSets, since a policy has one paramKind. Only isFirstStep differs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: leasehold-stay-wrapped-statefulset-services
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [services], operations: [UPDATE]}
  matchConditions:
  - name: changes-selector
    expression: has(oldObject.spec.selector) && has(object.spec.selector) && object.spec.selector != oldObject.spec.selector
  - name: has-pods
    expression: >-
      !has(params.metadata.deletionTimestamp) &&
      params.spec.replicas + params.?status.?replicas.orValue(0) + dyn(params).?status.?terminatingReplicas.orValue(0) > 0
  variables:
  - name: labels
    expression: params.spec.template.metadata.labels
  - name: command
    expression: >-
      (params.spec.template.spec.containers.filter(c, c.?command[?0].orValue('') == '/.leasehold/bin/leasehold').map(c, c.command) + [[]])[0]
  - name: was
    expression: oldObject.spec.selector
  - name: is
    expression: object.spec.selector
  - name: reachedLeader
    expression: >-
      variables.was.exists(k, '--label-pod=' + k + '=' + variables.was[k] in variables.command) &&
      variables.was.all(k, '--label-pod=' + k + '=' + variables.was[k] in variables.command || variables.labels[?k].orValue('') == variables.was[k])
  - name: reachedAll
    expression: variables.was.all(k, k in variables.labels && variables.labels[k] == variables.was[k])
  - name: reachesAll
    expression: variables.is.all(k, k in variables.labels && variables.labels[k] == variables.is[k])
  # WORKLOAD/STRATEGY/REPLICAS, from `leasehold inject`. A first step that leaves the label to the second step adds /one-pod.
  - name: rollout
    expression: object.metadata.?annotations[?'leasehold.dev/rollout'].orValue('').split('/')
  - name: removesStandbys
    expression: variables.rollout[0] == params.metadata.name && variables.rollout[?3].orValue('') == 'one-pod'
  - name: wraps
    expression: size(variables.command) == 0 && variables.rollout[0] == params.metadata.name && variables.reachedAll && !variables.reachesAll
  - name: isFirstStep
    expression: params.spec.replicas <= 1 && int(variables.rollout[2]) <= 1
  validations:
  - expression: "!(variables.reachedLeader && variables.reachesAll) || variables.removesStandbys"
    reason: Forbidden
    messageExpression: >-
      'this Service would also reach the standbys of ' + params.metadata.name +
      ': pass it through `leasehold inject` with the workload. To remove Leasehold, first delete the workload with --cascade=foreground'
  - expression: "!variables.wraps || variables.isFirstStep"
    reason: Forbidden
    messageExpression: >-
      'this Service would reach no Pod, since those of ' + params.metadata.name +
      ' hold no lock: first apply `leasehold inject` without --replicas and with one replica, and wait for the rollout'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: leasehold-stay-wrapped-statefulset-services
spec:
  policyName: leasehold-stay-wrapped-statefulset-services
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
# The Role of `leasehold inject` may patch Pods, and RBAC cannot name the Pods of a Deployment. With this policy, a Pod may change only its
# own leader's label and deletion cost, and remove that label from other Pods of its account. The server evaluates the policy for each
# Role in the namespace, as `params`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: leasehold-own-patches
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [UPDATE]}
  matchConditions:
  - name: allowed-by-inject
    expression: >-
      request.userInfo.username.startsWith('system:serviceaccount:') &&
      authorizer.requestResource.check('patch').reason().matches(' of Role "[^"]+-leasehold(-preflight)?" ')
  # RBAC names a random one of the Roles that allow a request, so the application may have another one for its own patches. The Role of
  # `inject` allows neither update nor get. So these show the other Role: it allows update, or it allows get and has a rule for the patch.
  - name: has-no-own-role
    expression: >-
      request.userInfo.username.startsWith('system:serviceaccount:') &&
      !authorizer.requestResource.check('update').allowed() &&
      [authorizer.requestResource.check('get').reason()].all(reason, !reason.contains(' of Role "') || params == null ||
      reason.contains(' of Role "' + params.metadata.name + '" ') && !params.rules.exists(rule,
      rule.verbs.exists(verb, verb in ['patch', '*']) &&
      rule.?apiGroups.orValue([]).exists(group, group in ['', '*']) &&
      rule.?resources.orValue([]).exists(resource, resource in ['pods', '*']) &&
      request.name in rule.?resourceNames.orValue([request.name])))
  variables:
  - name: isOfAccount
    expression: request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':' + oldObject.spec.?serviceAccountName.orValue('')
  # A token from a Secret names no Pod, so it counts for all Pods of its account.
  - name: caller
    expression: request.userInfo.?extra[?'authentication.kubernetes.io/pod-name'].orValue([])
  - name: isOwn
    expression: variables.caller == [request.name] || size(variables.caller) == 0
  # A webhook may have moved the command into the args.
  - name: options
    expression: >-
      oldObject.spec.containers.map(c, (c.?command.orValue([]) + c.?args.orValue([])).filter(word, word.startsWith('--label-pod=')))
  # A Role by hand can have such a name, too. Its Pod may get the label from a variable or from the library, so any label of its own passes.
  - name: hasOwnSetup
    expression: >-
      variables.caller == [request.name] &&
      !oldObject.spec.containers.exists(c, '/.leasehold/bin/leasehold' in c.?command.orValue([]) + c.?args.orValue([]))
  - name: oldLabels
    expression: oldObject.metadata.?labels.orValue({})
  - name: labels
    expression: object.metadata.?labels.orValue({})
  - name: setLabels
    expression: variables.labels.filter(k, variables.labels[?k] != variables.oldLabels[?k])
  - name: removedLabels
    expression: variables.oldLabels.filter(k, !(k in variables.labels))
  - name: oldAnnotations
    expression: oldObject.metadata.?annotations.orValue({})
  - name: annotations
    expression: object.metadata.?annotations.orValue({})
  - name: changedAnnotations
    expression: >-
      variables.annotations.filter(k, variables.annotations[?k] != variables.oldAnnotations[?k]) +
      variables.oldAnnotations.filter(k, !(k in variables.annotations))
  - name: changesOnlyLeaderLabel
    expression: >-
      variables.setLabels.all(k, variables.options.exists(words, '--label-pod=' + k + '=' + variables.labels[k] in words)) &&
      variables.removedLabels.all(k, variables.options.exists(words, words.exists(word, word.startsWith('--label-pod=' + k + '='))))
  # The answer to a patch has the whole Pod. So a patch that changes nothing passes only for the caller's own Pod.
  - name: onlyRemovesLabels
    expression: size(variables.removedLabels) > 0 && size(variables.setLabels) + size(variables.changedAnnotations) == 0
  validations:
  - expression: variables.isOfAccount && (variables.isOwn || variables.onlyRemovesLabels)
    reason: Forbidden
    message: >-
      Leasehold's Role may only change the Pod in which it runs, and remove the leader's label from other Pods of its account. If another
      Role allows this patch, add the verb update to that Role
  - expression: >-
      (variables.changesOnlyLeaderLabel || variables.hasOwnSetup) &&
      variables.changedAnnotations.all(k, k == 'controller.kubernetes.io/pod-deletion-cost') &&
      object.spec == oldObject.spec &&
      object.metadata.?finalizers == oldObject.metadata.?finalizers &&
      object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
      object.metadata.?generateName == oldObject.metadata.?generateName
    reason: Forbidden
    message: >-
      Leasehold's Role may only change the label of --label-pod, and the deletion cost. If another Role allows this patch, add the verb
      update to that Role
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: leasehold-own-patches
spec:
  policyName: leasehold-own-patches
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
