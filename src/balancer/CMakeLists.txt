leasehold_module(balancer balancer.c DEPENDS module_roster)
