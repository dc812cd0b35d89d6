package countersign

import (
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
)

// isPrivate reports whether a key file is private enough (docs/reference/keys.md#key-files-of-services).
func isPrivate(file string, info os.FileInfo) bool {
	mode := info.Mode()
	if runtime.GOOS == "windows" || mode&0o077 == 0 {
		return true
	}
	// syscall.Stat_t does not exist on every system.
	owner := reflect.Indirect(reflect.ValueOf(info.Sys())).FieldByName("Uid")
	isGivenByRoot := owner.CanUint() && owner.Uint() == 0 && os.Getuid() != 0
	return isGivenByRoot && mode&0o037 == 0 || mode&0o022 == 0 && isInKubernetesVolume(file)
}

// isInKubernetesVolume recognises the folder into which the kubelet writes a Secret: `..data`
// links to it.
func isInKubernetesVolume(file string) bool {
	absolute, _ := filepath.Abs(file)
	at, err := filepath.EvalSymlinks(absolute)
	for ; err == nil && at != filepath.Dir(at); at = filepath.Dir(at) {
		if strings.HasPrefix(filepath.Base(at), "..") {
			current, _ := filepath.EvalSymlinks(filepath.Join(filepath.Dir(at), "..data"))
			return current == at
		}
	}
	return false
}
