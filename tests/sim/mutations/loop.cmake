# Descriptors that are closed before their watch is freed.
trace_mutation(loop_reports_closed_files io loop)
trace_mutation(loop_removes_a_namesake io loop)
