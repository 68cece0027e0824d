catamaran_library(NAME catamaran_http COLD curl_client.cc http_client.cc url.cc
                  DEPS catamaran_host_openssl ${CMAKE_DL_LIBS})
