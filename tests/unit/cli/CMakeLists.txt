foreach(name lease_set doctor events file_writer flags health hung_writes line_writer log_event outcome preflight_judge run_config status_hints step text vitals)
  leasehold_unit_test(cli ${name})
endforeach()
target_link_options(test_cli_status_hints PRIVATE -Wl,--wrap=api_open,--wrap=api_request,--wrap=cli_log)
