leasehold_module(service
  answer.c base_group.c demand.c event.c exchange.c feed.c group.c kill_timer.c lock.c lock_watch.c log_to_stderr.c metrics.c names.c
  notice.c open.c public_group.c public_metrics.c service.c statistics.c write_batch.c
  features/handover.c features/heirs.c features/heirs_choice.c features/heirs_report.c features/heirs_state.c
  features/late_work.c features/late_work_rule.c
  features/kubernetes_events.c features/label_repair.c features/list.c features/long_wait.c features/once_every.c
  features/once_every_rule.c features/other_locks.c features/pod_label.c features/preemption.c features/record_age.c features/relief.c
  features/relief_rule.c features/reminder.c features/restored.c features/rollout.c features/rollout_rule.c features/run.c features/withdrawals.c
  features/own_files.c features/stop_note.c
  DEPENDS module_balancer module_roster module_service_state module_settings module_wire module_membership module_election module_base PkgConfig::LEASEHOLD_JANSSON Threads::Threads)
