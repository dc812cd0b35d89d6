/** Tells, on a rotation that is in effect, when the old secret can be revoked. */
import { hasFeature, keepsOldSecret } from '../../core/approval/index.js'
import { readCurrent } from '../../client/api/in-browser.js'
import { replacesSecret } from '../../client/changes/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { livenessOf, type Liveness } from '../../domain/rollouts/words/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { useAnswer } from '../http.js'
import { nodeClient } from '../node-client.js'
import { Notice } from '../parts/layout.js'
import { useBeat } from '../parts/time.js'
import { useRefreshed, useValuesVersion } from '../settled.js'
import { currentFeatureLevel } from '../store.js'

/** Reports are not in the log, so no event tells of them. */
const askEveryMs = 3000

const notYet =
  'Not all replicas have it yet. Unless the old one has leaked, revoke it only once they do.'

const texts: Readonly<Record<Liveness, string>> = {
  live: 'All replicas that report have it. If the old one still works, revoke it now in the system that checks it.',
  written:
    'All replicas have written it to their files. Once their programs have loaded it, revoke the old one in the system that checks it.',
  'under-way': notYet,
  failing: notYet,
  unknown:
    'No replica reports whether it has arrived. Once you know that all have it, revoke the old one in the system that checks it.',
}

export function RevokeReminder({
  shown: { change, opened, diff },
}: {
  readonly shown: OpenedChange
}) {
  const paths = diff.filter(replacesSecret).map(({ path }) => path)
  if (paths.length === 0 || change.kind === 'rollback' || keepsOldSecret(opened.body)) return null
  return <WhileCurrent {...{ change, paths }} />
}

function WhileCurrent({
  change,
  paths,
}: Pick<OpenedChange, 'change'> & { readonly paths: readonly string[] }) {
  const { changeId } = change
  const read = useRefreshed(() => readCurrent(nodeClient, paths), useValuesVersion())
  // A later change may have brought the old secret back.
  const isCurrent =
    read.kind === 'ready' && paths.every((at) => read.value.entries.get(at)?.changeId === changeId)
  if (!isCurrent || change.end !== undefined) return null
  const mayLapse = !hasFeature(currentFeatureLevel() ?? 0, 'retiredSecrets')
  return mayLapse && (change.review?.seats.length ?? 0) > 0 ? (
    <Notice>
      Have this ratified before you revoke the old secret, which otherwise comes back.
    </Notice>
  ) : (
    <ByReplicas changeId={changeId} />
  )
}

function ByReplicas({ changeId }: { readonly changeId: string }) {
  const answer = useAnswer<Adoption>(`/changes/${changeId}/adoption`, useBeat(askEveryMs))
  if (answer.kind === 'waiting') return null
  const liveness = answer.kind === 'ready' ? livenessOf(answer.value) : 'unknown'
  // The page cannot compare secrets, and `sealed reseal` makes a change of the same form.
  return (
    <Notice tone={liveness === 'live' ? 'warn' : undefined}>
      {texts[liveness]} If the same secret was only sealed again, revoke nothing.
    </Notice>
  )
}
