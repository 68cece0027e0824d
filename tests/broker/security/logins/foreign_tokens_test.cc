// Keys and tokens that another library made (cjose 0.6.2). The other tests sign with our own code,
// and would miss a mistake that the signer and the verifier share.
#include <gtest/gtest.h>

#include "tests/broker/security/logins/login_rig.h"

namespace catamaran::broker {
namespace {

// The key "e3" has 2047 bits and the exponent 3.
constexpr const char* kForeignKeys[] = {
    // rsa
    R"({"kty":"RSA","kid":"rsa","e":"AQAB","n":"kyR3HYFMRoXlWm2NdXumKzz8r3wVWbEoiJvkzq5bPTP)"
    "FIsu2w0inNMc5cQt6x88lMDvxQEH8jHx-X-wBFXwEs8kO_80L47VyxNt-tL5dQZhqu3rGCtzXeNXCoKQaG_K"
    "JjiOyTpA9k6c3f2-BjPIxpPONYnkjRpoOTOfVjVPY01SxDvuAJpFehGpPqhL1qPzoM16YVBgZI2wpT-cvJKM"
    "gQcUfIF41YlYkwRzYB1AbjXyRjJASQ_jTcBlx-5msLtqcjUZUtOp7kLiMMstK9PJVDSvTxEcwG3BOZSHVbuH"
    R"(stN3p3SAuCorTpm04nr0nyFDpk03Ir-eQvCR7tQTXRi1gAQ"})",
    // e3
    R"({"kty":"RSA","kid":"e3","e":"Aw","n":"d_vCydThTXcEai2FUl-dsv3zd9wOzovkZPQntE7qfSMc0p)"
    "LLBPagHacCerfcU8U7WBvv0m9gJTGgMygEI6yJ6T32z6ItpOoC_Qakiq_wgTR6MalaAqeY96IRFFmQ8Ewn5x"
    "KsAT78y8Cfo_9H0akERcmy9Mnaj2KtHDbiQGpW7f5bnlCrKHEYLNBYuY3wrL-nQR2vz1GOSekw4Iu-YERaur"
    "LFnMPKqCUHUpdImtgflhYXRG2R0nmaV5A8p2ysMidNXCt98437GLbF56KA8WGF4JOY01xVQ9b3DvEN7UZd2c"
    R"(KLCRlPTPr2KJbq3v5I_9f05-p8gHN8DZqHLQIoMvJQ4Q"})",
    // 256
    R"({"kty":"EC","kid":"256","crv":"P-256","x":"xkcXbWXFzhHE0Pmj9_lbPJeBw5I8fWPA2XA-KYM3C)"
    R"(Ow","y":"jdOxSLStyaRwESNQrko2EeCnZ2UCx0KiIdaRSl5Sr-o"})",
    // 384
    R"({"kty":"EC","kid":"384","crv":"P-384","x":"SNcm3wF4PKLDipE-KuiF143NUbYoVpYMNFFKYuw9y)"
    R"(5cqSY34XHReKHFOXiI5dS1g","y":"V6I_clpo6Co5RrZ9NOmOtgWh1__0vrfeyINtmB5TLURhpn7U8rpa0q)"
    R"(0ScZC4vxDO"})",
    // 521
    R"({"kty":"EC","kid":"521","crv":"P-521","x":"AFMM9fOpQRER2C9U2E3fHGsk68pgNh1KWV9rIz4k7)"
    R"(hnGqKAwetC1XdX9ny2ehY0VRWBaU294OCMtWGhZhN14VHsr","y":"AJF0VRL4JZwjdtkfqA1nQp6sl0OtAL)"
    R"(P0vxFKO7anEcZp2e8uMr7liv0kHULUu57QkQupP1jPfNs2WK9DUgwM6sed"})",
};

struct ForeignToken {
  const char* name;
  const char* text;
};
constexpr ForeignToken kForeignTokens[] = {
    {"RS256",
     "eyJhbGciOiJSUzI1NiIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.BVy4CCri3teiQVRmaW0RGypRuKmZdZ5aJGEk"
     "owUd2GFRSSoov0IBN0oNlYn58oH_GQr0AQKv0WxTDH0I4LCyh5mGT_1ANv5ERcyRfCH1rCIBlEBbOpy7ffnQ"
     "kKy0nv5pBCL4CThxzuZsdzJTu7Ch3yN9pCbpUeXKwVWRFITzV_HdaZuvkl-1_5KllRh5-tc6iQegNzEOPLRZ"
     "LUTB_tgRcN96nCVk9hUFYL8TpKqERDV-KTore7FLMdJM66H01fQaE0EJJS_Jm9CD9Pfv7kadilwrWSWhFFiO"
     "6-RrbTVeQ-1zLGTu2HQrHnCBauuqONbFJr8-Gy1c6mahl147yUD-Gg"},
    {"RS384",
     "eyJhbGciOiJSUzM4NCIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.V1eKdrYQjx3zmajpYAeJKYyhm6vcEEB4r6UB"
     "QoEQg7Wq21qfESuqrUWgJtfdI0IWarr8gAa57vU_7EUGfxBdIa9q-tyQ1CUtI-fm5YUCRE6ONiT89BgrJwAZ"
     "84Wcv42d9hJQtACtxc5iUza5hRW7QHCJHpGc3pFmYQV_AswisU_5dYlOTM_di7Z9KN456OjOh0zM8IeViPDo"
     "lBh3cvfiyjeKvFHBJqsWOql-GYf0mP9EqBVerSmNcxvCPH-0VVY5FCVuaY1U4QBWpiiVgRNvbIjdN7aypfGf"
     "TWCwdyduUiYmcK2suFG6eYCijmsm9nqM04wCiaBLD6EjsFTItBzfhQ"},
    {"RS512",
     "eyJhbGciOiJSUzUxMiIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.axpH4dA6NlmX3tg9zo6piN5jX1rXXoBW2TTc"
     "LfQbWf4E8tSUr74VSNeCx2ldlGw5Nk0iA5dCXcuYJ4xXpWNywx0yU-7v4zkIhFz4m4-q77Na3wbS_rSRTPSo"
     "8jnPZwZTDJOl6V6TtfEutp3p9PMOQJPzrFgvnceKf7hRNYTsNc00StmFiW3na8bscHPK9SipzzX0HbOgjabB"
     "yuVnr4zKMpgP1ZSB1CVfEfADdYCcRGGfXiS8hmPQirPUq8KLkYS1eYF-6BW2Y-bSTa29HKp-YgLSrXqSnyw4"
     "azF6uQBaMB-qo6rjXDFrPkJj1fBlDETJbTYPMUtncVx2nUAdwtnzJA"},
    {"PS256",
     "eyJhbGciOiJQUzI1NiIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.jRNrl1R7EqI8s8MSNDwjmPscC8GATBNxTU5A"
     "pNE49Db4qd6Oo-seAyKYxrmouZ584YaxvhB_JWWf6EUnX-qTpqhI9N3Pk18LpnS19lcNQx6BLdqo-UtxdTxK"
     "DIwDhocmUprqh09BL07I368fy7ASkum9q5VUZ3tGmqHebgSp-pcfti44av80nUeO0bJjo3HzErBM8Sl3v1wB"
     "MlsLUdvrkj7OZpHHt_46b9ln2UuCH3mkZ48P3Sxn5H1pEhuCjGm5YPSaQmZDXeJvgQUlocL1CTD9mONYH5iE"
     "mPEb6BdOmQdqMMDfXaxaOXmyKt74AxA_25JiyDMUnm1_3tEEnKrnEg"},
    {"PS384",
     "eyJhbGciOiJQUzM4NCIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.IFYJDwX3rqPSddcFpyrU_mVU2IwwRk36lgZX"
     "yNYZPvSfAdlcAh8miYSJzO-8HKH2uKKlLzUD8ljlqU62Kz8eJcsVqgFBAg5jN0UZVGugo_7jRPQEVCbfF1oV"
     "VYyrM-JJSxCQe22C8jsbNZaHQankV9dDFbpmomtK69z02P4Yg196TxQDr2N4sLugGQrKFXm6U4Xvvika2RQX"
     "Qv3Ek2A4i-qZKdxDOpSJrcdkF837xU8zWyv0dqkdrM68QHYkLOY3BClgw_gH3djdaScikgzx5WefokKTv6ZM"
     "yvDhM_ta8Xgok06vd_Utr9oY2up-Q-Q6hzXL1sINfuyP3ahs_2vwXQ"},
    {"PS512",
     "eyJhbGciOiJQUzUxMiIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.Id2v3egRKUeN2rPcgLsfPPwcN23u8u_tOu17"
     "UVccSPBF6rmF3nx-s_S4e9D1RKcATkZSi7TDwPX3-Jf-_AzY5dyKDaCnjx1aco_Ol-RJUnlRJLV7iKCbI1fe"
     "T6Oop3jQPYvybbAC9E35NFI7RLhz-kyDnF75DxMcAvGPzsY-nT96e0AelU6KTBFrinIw2kI78Zk2pdIXI-hZ"
     "fVDC92zd6SvsQfPG2IyaLgw-AHetBjM0eqY6ZY1jicfbJ2nw6-qIbNWVtb80eNMjA6n8OVwyj0eRxqu8YjxU"
     "bZHHszJkNuvOow6VqsNQe4PMYISzKde20aM_EJGfvw7Y2JCG83U3Jg"},
    {"PS256 by e3",
     "eyJhbGciOiJQUzI1NiIsImtpZCI6ImUzIn0.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJs"
     "b2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.Id0b_KMXiR3Vp5g66QCulQNjJPzJoMwOUnHj8"
     "_mktdXQnWvbfuljRorRTj0iSUmGAWDg78TBipqYyaxWUxS1VjRXJI5xEZ0vaZJrucFdl2oR2zajFILdYkvV6"
     "_s6v6N4V_Jrsnporwpbhkdiip-NCcKx7lS3wkhIR8wjRrv_ZZqD1iRHlMFlz7MZxSz1mu0lR70lwR4ewTuTE"
     "ICLA7iKvAkQA6lX2C2clRRsTsMYhvKtV1zTfa-IxA7ZQbsMp6tjMC3QlD8OXAYg3uEnSWy3IARHvNE_uQmDT"
     "wmVcLMrDSGDZ1JPsY9m7ez-koIuClx49pD9GyKFrll9m24-fX1gmA"},
    {"ES256",
     "eyJhbGciOiJFUzI1NiIsImtpZCI6IjI1NiJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.kHsoscPm8Yj3KSzN9gvHgAUlH3KXWISS70AL"
     "XsaFd_0gGBF5GsEAm0v4oU_x52XUFS0ay47M4FGSod0VAr3jfw"},
    {"ES384",
     "eyJhbGciOiJFUzM4NCIsImtpZCI6IjM4NCJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.1UNH6dg3_kHcU5EUNOApdbHVChVT-6OW2XvN"
     "6NcgiFB2FhhS3fNfLaM8jwa5YMmQwaICn56VpDYyRdmLRCluE19KW437dnboGu9w-ZdAOaxb2WT3Kxbwft4A"
     "vTI75-aD"},
    {"ES512",
     "eyJhbGciOiJFUzUxMiIsImtpZCI6IjUyMSJ9.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOiJ"
     "sb2dzIiwic3ViIjoiZXZlIiwiZXhwIjoxODAwMDAwMDYwfQ.AQzL4LlJB6GGZ9Pa7QqbWr3mNhkdHq1n_SJf"
     "BwL1g_qSUBfvNbZVGu7fa92aS0BGcHr5-Q0rHq7PgZN_gQT4TkvQAb0Pkp-ufXLbfQi_WUB6exDKGTYcKDMZ"
     "lmNsmz6sEd-8XDqv_u_Q14VrJIWIvmkdOr16viscUgy5ZZ69rAHt1s7j"},
};

TEST(ForeignTokensTest, EachAlgorithmLogsInUnlessItsSignatureIsChanged) {
  LoginRig rig;
  std::string keys;
  for (const char* key : kForeignKeys) keys += Cat(keys.empty() ? "" : ",", key);
  ASSERT_EQ(rig.oidc->SetKeys(KeySetOf(keys)).value(), std::size(kForeignKeys));
  for (const ForeignToken& foreign : kForeignTokens) {
    std::string token = foreign.text;
    EXPECT_EQ(Who(rig.Bearer(token)), "User:eve") << foreign.name;
    char& changed = token[token.size() - 10];
    changed = changed == 'A' ? 'B' : 'A';
    EXPECT_EQ(Who(rig.Bearer(token)), "UNAUTHENTICATED") << foreign.name;
  }
}

}  // namespace
}  // namespace catamaran::broker
