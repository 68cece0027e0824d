catamaran_library(NAME catamaran_campaign COLD campaign.cc DEPS catamaran_base absl::strings)
catamaran_test(NAME campaign_test FOLDERS . DEPS catamaran_campaign)
