/** Gives a batch its receipt. If the reader may not see that, it is told so, or its watch ends. */
import { promisify } from 'node:util'
import { deflateRaw } from 'node:zlib'
import { CountersignError } from '../../../base/errors.js'
import { extended } from '../../../base/extended.js'
import { isReceiptRestricted } from '../../../base/refusals/read-texts.js'
import { shortId } from '../../../base/short-id.js'
import { unproven, type Prove } from './watch-outbox.js'

type Batch = Parameters<Prove>[0]

export async function proveBatch(
  batch: Batch,
  receiptOf: () => Promise<Uint8Array | null>,
  maySkip: boolean,
): ReturnType<Prove> {
  const { changeId, written, isSkipped } = batch
  try {
    if (isSkipped) {
      const message = `This edge is not allowed to read change ${shortId(changeId)}.`
      throw unproven(changeId, new CountersignError('NOT_A_READER', message))
    }
    const receipt = await receiptOf()
    return receipt && extended(batch, { receipt })
  } catch (thrown) {
    const isNeeded = !maySkip || written.some(({ path }) => path.startsWith('/sys/'))
    if (isNeeded || !isReceiptRestricted(CountersignError.from(thrown))) throw thrown
    const restricted = written.map(({ path, modRevision, previousModRevision, content }) => ({
      path,
      modRevision,
      isCreation: previousModRevision === 0,
      isDeletion: content.kind === 'deleted',
    }))
    return { ...batch, written: [], restricted }
  }
}

const deflated = new WeakMap<Uint8Array, Promise<Uint8Array>>()

/** Each receipt is compressed once, outside the event loop. Every watch then has a fifth of the bytes to copy and encrypt. */
export async function withDeflatedReceipt({ receipt, ...batch }: Batch): Promise<Batch> {
  if (receipt === undefined) return batch
  const made = deflated.get(receipt) ?? deflate(receipt)
  deflated.set(receipt, made)
  return extended(batch, { deflatedReceipt: await made })
}

/** The copy frees the rest of zlib's buffer. */
async function deflate(bytes: Uint8Array): Promise<Uint8Array> {
  return new Uint8Array(await promisify(deflateRaw)(bytes))
}
