catamaran_test(NAME migrate_test FOLDERS . DEPS catamaran_migrate catamaran_sim)
