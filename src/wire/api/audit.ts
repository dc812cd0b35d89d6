import { countersign } from '../protobuf.js'
import {
  answer,
  bytes,
  flag,
  list,
  optional,
  request,
  text,
  texts,
  uint64,
  unary,
  type Codec,
} from './message.js'
import { readerFinding } from './readers.js'
import type { GetCheckpointResponse } from './types.js'

const v1 = countersign.v1

export const auditMethods = {
  getReceipt: unary(
    'Audit/GetReceipt',
    request(() => v1.GetReceiptRequest, {
      changeId: text,
      /** The server validates it. Empty means `certified`. */
      level: text,
      local: flag,
      lineage: optional(flag),
      deflate: optional(flag),
      moreChangeIds: optional(texts),
      asSet: optional(flag),
    }),
    /** The receipt file (src/core/audit/receipt/). */
    answer(() => v1.GetReceiptResponse, {
      receipt: bytes,
      moreReceipts: optional(list(bytes)),
      receiptSet: optional(bytes),
      isDeflated: optional(flag),
    }),
  ),
  getCheckpoint: unary(
    'Audit/GetCheckpoint',
    request(() => v1.GetCheckpointRequest, {
      /** Size of the tree that the caller knows; 0 for none. */
      known: uint64,
      /** Tree size to prove consistency with; 0 for the checkpoint in the answer. */
      size: uint64,
      readers: optional(list(readerFinding)),
    }),
    answer(() => v1.GetCheckpointResponse, {
      checkpoint: bytes,
      consistency: list(bytes),
      revision: uint64,
    }) satisfies Codec<GetCheckpointResponse>,
  ),
}
