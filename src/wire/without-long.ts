/** Makes protobufjs decode uint64 as a number. Must load before the generated code, which fixes its defaults. */
import protobuf from 'protobufjs/minimal.js'

;(protobuf.util as { Long: unknown }).Long = undefined
protobuf.configure()
