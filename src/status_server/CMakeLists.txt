leasehold_module(status_server endpoints.c status_server.c grants.c DEPENDS module_httpd module_service PkgConfig::LEASEHOLD_EVENT PkgConfig::LEASEHOLD_JANSSON Threads::Threads)
