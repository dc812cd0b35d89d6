import type { Steps } from '../../../base/steps.js'
import type { StandingView, TemporaryListed } from '../../../domain/queries/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { AccessReads } from '../access/index.js'
import { listStanding, readInSlices } from '../reading/index.js'
import type { Asked, AtRevision } from './asked.js'

interface RowEncoders<Bytes> {
  readonly approval: (row: StandingView) => Bytes
  readonly temporary: (row: TemporaryListed) => Bytes
}

/** `Changes.ListStanding` and `GET /standing`. */
export async function answerStanding<Bytes>(
  { node, wallMs }: { readonly node: AccessReads; readonly wallMs: () => number },
  how: Asked,
  encode: RowEncoders<Bytes>,
): Promise<AtRevision<Record<'approvals' | 'temporary', readonly Bytes[]>>> {
  const { value, firstRevision: revision } = await readInSlices(
    node,
    how,
    function* (now: () => ConfigReads) {
      const { approvals, temporary } = yield* listStanding(now, wallMs())
      return {
        approvals: yield* encodeRows(approvals, encode.approval),
        temporary: yield* encodeRows(temporary, encode.temporary),
      }
    },
  )
  return { ...value, revision }
}

function* encodeRows<Row, Bytes>(
  rows: readonly Row[],
  encode: (row: Row) => Bytes,
): Steps<readonly Bytes[]> {
  const encoded: Bytes[] = []
  for (const row of rows) {
    encoded.push(encode(row))
    yield 0
  }
  return encoded
}
