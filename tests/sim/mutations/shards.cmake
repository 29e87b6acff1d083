# Members that share groups evenly.
trace_mutation(member_replaces_request service handover script.c)
trace_mutation(member_replaces_offer service handover script.c)
trace_mutation(turn_has_no_timer membership balance)
