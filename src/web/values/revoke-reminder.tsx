/** Tells, on a rotation that is in effect, when the old secret can be revoked. */
import { replacesWithSecret } from '../../client/changes/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { livenessOf, type Liveness } from '../../domain/wording/review/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { useAnswer } from '../http.js'
import { Notice } from '../parts/layout.js'
import { useBeat } from '../parts/time.js'

/** Reports are not in the log, so no event tells of them. */
const askEveryMs = 3000

const notYet =
  'Not all replicas have the new secret yet. Unless the old one has leaked, revoke it only once they do.'

const texts: Readonly<Record<Liveness, string>> = {
  live: 'All replicas that report have the new secret. If the old one still works, revoke it now in the system that checks it.',
  written:
    'All replicas have written the new secret to their files. Once their programs have loaded it, revoke the old one in the system that checks it.',
  'under-way': notYet,
  failing: notYet,
  unknown:
    'No replica reports whether it has the new secret. Once you know that all do, revoke the old one in the system that checks it.',
}

export function RevokeReminder({ shown: { change, diff } }: { readonly shown: OpenedChange }) {
  if (!diff.some(replacesWithSecret) || change.end !== undefined) return null
  return (change.review?.seats.length ?? 0) > 0 ? (
    <Notice>
      Have this ratified before you revoke the old secret, which otherwise comes back.
    </Notice>
  ) : (
    <ByReplicas changeId={change.changeId} />
  )
}

function ByReplicas({ changeId }: { readonly changeId: string }) {
  const answer = useAnswer<Adoption>(`/changes/${changeId}/adoption`, useBeat(askEveryMs))
  if (answer.kind === 'waiting') return null
  const liveness = answer.kind === 'ready' ? livenessOf(answer.value) : 'unknown'
  return <Notice tone={liveness === 'live' ? 'warn' : undefined}>{texts[liveness]}</Notice>
}
