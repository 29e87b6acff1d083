leasehold_module(supervisor
  cgroup.c cgroup_find.c clock.c command.c shared.c filter.c freeze.c keeper.c keeper_orders.c leftovers.c listening.c memory.c message.c
  log_event.c platform.c priority.c reach.c reaper.c signals.c spawn.c sweep.c keeper_states.c terminal.c tether.c tree.c user.c watchdog.c
  keeper_background.c keeper_hook.c keeper_job.c keeper_starting.c stand_in.c stop_times.c waiting.c
  DEPENDS module_base Threads::Threads)
