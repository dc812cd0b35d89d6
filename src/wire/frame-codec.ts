/** The codec for the frames of the peer stream. It throws only MALFORMED_REQUEST, whatever the input. */
import { codecOf } from './api/codec.js'
import { readFrame, writeFrame } from './generated/codecs.js'
import { countersign } from './protobuf.js'

/** Unlike a request, a frame has no limit of fields. */
export const { encode: encodeFrame, decode: decodeFrame } = codecOf('The frame')(
  () => countersign.peer.v1.Frame,
  readFrame,
  writeFrame,
)
