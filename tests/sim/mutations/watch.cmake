# A watch that falls silent.
trace_mutation(watch_trusted_without_holder service watch script.c)
trace_mutation(watch_trusted_after_an_edit service watch script.c)
