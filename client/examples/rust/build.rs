//! Generates the stubs from the repository's proto files. It needs `protoc`.

fn main() -> std::io::Result<()> {
    let folder = "../../../proto";
    let files = ["producer", "group", "queue"]
        .map(|service| format!("{folder}/catamaran/v1/{service}_service.proto"));
    println!("cargo::rerun-if-changed={folder}/catamaran/v1");
    tonic_prost_build::configure()
        .build_server(false)
        .compile_protos(&files, &[folder.into()])
}
