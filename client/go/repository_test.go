package catamaran

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// These tests compare the module with the rest of the repository. They are skipped outside of a checkout.

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("..", "..", path))
	if os.IsNotExist(err) {
		t.Skipf("%s isn't there: the module isn't in a checkout", path)
	}
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestErrorsAgreeWithTheDocumentation(t *testing.T) {
	row := regexp.MustCompile("(?m)^\\| `([A-Z_]+)` \\| [A-Z_]+ \\| (yes|no) \\| (rejected|unknown) \\|")
	rows := row.FindAllStringSubmatch(string(readFile(t, "docs/errors.md")), -1)
	if len(rows) < 40 {
		t.Fatalf("docs/errors.md has only %d reasons", len(rows))
	}
	documented := map[string]bool{}
	for _, columns := range rows {
		documented[columns[1]] = true
		e := newError(columns[1], "", nil)
		if e.Retriable != (columns[2] == "yes") || string(e.Outcome) != columns[3] {
			t.Errorf("%s: retriable %v, outcome %s; documented: %s, %s", e.Reason, e.Retriable, e.Outcome, columns[2], columns[3])
		}
	}
	for _, reasons := range []map[string]bool{retriableReasons, unknownReasons, refusesRecord, losesSession, deniesAccess} {
		for reason := range reasons {
			if !documented[reason] {
				t.Errorf("%s isn't in docs/errors.md", reason)
			}
		}
	}
}

func TestStubsAreCurrent(t *testing.T) {
	readFile(t, "proto/catamaran/v1/common.proto")
	if _, err := exec.LookPath("protoc"); err != nil {
		t.Skip("protoc isn't installed")
	}
	names := must(filepath.Glob("../../proto/catamaran/v1/*.proto"))
	output := filepath.Join(t.TempDir(), "descriptors")
	arguments := append([]string{"-I", "../../proto", "-o", output}, names...)
	if message, err := exec.Command("protoc", arguments...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, message)
	}
	content, err := os.ReadFile(output)
	if err != nil {
		t.Fatal(err)
	}
	var files descriptorpb.FileDescriptorSet
	if err := proto.Unmarshal(content, &files); err != nil {
		t.Fatal(err)
	}
	if len(files.GetFile()) != len(names) {
		t.Fatalf("protoc described %d files, not %d", len(files.GetFile()), len(names))
	}
	for _, current := range files.GetFile() {
		generated, err := v1.Files.FindFileByPath(current.GetName())
		if err != nil {
			t.Errorf("%s: %v", current.GetName(), err)
		} else if !proto.Equal(protodesc.ToFileDescriptorProto(generated), current) {
			t.Errorf("%s has changed. Run client/go/generate.sh.", current.GetName())
		}
	}
}
