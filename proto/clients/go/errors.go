package countersign

import (
	"errors"
	"fmt"
)

// Error is a refusal of a node or of this client. Match on Code (docs/reference/errors.md), not on Message.
type Error struct {
	Code    string
	Message string
	Details map[string]any
	cause   error
	// No attempt took effect, and the node asks to wait longer than the timeout, as for a key without budget.
	isFinal bool
	// The node or edge answers, but says that it is stale itself.
	isOfUpstream bool
	// The read token was refused for its time, and the next one will have the server's.
	isRedated bool
}

func (e *Error) Error() string { return e.Message + " (" + e.Code + ")" }

func (e *Error) Unwrap() error { return e.cause }

// CodeOf returns the code of the *Error in err, or "" if there is none.
func CodeOf(err error) string {
	var refusal *Error
	if errors.As(err, &refusal) {
		return refusal.Code
	}
	return ""
}

func refuse(code, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}
