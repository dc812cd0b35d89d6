/**
 * Makes protobufjs decode uint64 as a number. The generated code fixes its defaults while it loads, so protobuf.ts
 * imports this module first.
 */
import protobuf from 'protobufjs/minimal.js'

;(protobuf.util as { Long: unknown }).Long = undefined
protobuf.configure()
