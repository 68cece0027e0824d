catamaran_library(
  NAME catamaran_console
  SOURCES record_lines.cc record_query.cc record_scan.cc
  COLD answers.cc exchange.cc gateway.cc get_records.cc origins.cc post_records.cc provider_login.cc server.cc session.cc
       url_text.cc watch_events.cc record_schemas.cc registry_json.cc registry_routes.cc
  DEPS catamaran_broker_http catamaran_broker_node catamaran_console_assets
  GRPC)
