# A stricter deploy/own-pod-policy.yaml. It denies every change of another Pod, so a new leader cannot remove the former leader's label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: leasehold-own-pod
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      resources: ["pods"]
      operations: ["UPDATE"]
  matchConditions:
  # Name the accounts of your candidates here.
  - name: candidates
    expression: request.userInfo.username in ["system:serviceaccount:default:reports", "system:serviceaccount:default:leaders"]
  validations:
  - expression: request.userInfo.extra[?"authentication.kubernetes.io/pod-name"].orValue([]) == [request.name]
    message: this service account may only change the Pod in which it runs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: leasehold-own-pod
spec:
  policyName: leasehold-own-pod
  validationActions: ["Deny"]
