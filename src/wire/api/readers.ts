import { countersign } from '../protobuf.js'
import { diskUsage } from './maintenance.js'
import { flag, message, number, optional, text, uint64, type Converts } from './message.js'
import type { ReaderFinding } from '../../domain/queries/index.js'

export const readerFinding = message(() => countersign.v1.ReaderFinding, {
  kind: text,
  person: optional(text),
  name: optional(text),
  host: optional(text),
  through: optional(text),
  isEdge: optional(flag),
  isFault: optional(flag),
  units: optional(number),
  revision: optional(uint64),
  disk: optional(diskUsage),
  prefix: optional(text),
  ca: optional(text),
}) satisfies Converts<ReaderFinding>
