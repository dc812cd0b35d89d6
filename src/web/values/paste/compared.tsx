/** What a pasted file would change, the questions about it, and the form that proposes it. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { counted, firstFew } from '../../../base/wording.js'
import { titleOfEdits, type ProposalRequest } from '../../../client/api/in-browser.js'
import type { ChangesQuery } from '../../../client/api/index.js'
import type { ClusterReads } from '../../../client/changes/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import {
  planPaste,
  type PasteChoice,
  type Pasted,
  type PastePlan,
} from '../../../tasks/file-sync/index.js'
import { nodeClient } from '../../node-client.js'
import { Advice } from '../../parts/advice.js'
import { FailureNote, Loading } from '../../parts/answered.js'
import { Notice, Panel } from '../../parts/layout.js'
import { useSettled } from '../../settled.js'
import { once } from '../once.js'
import { ProposalForm } from '../proposal-form.js'
import { readSealTargets } from '../seal-targets.js'
import { Rows } from './rows.js'
import { SimilarNames } from './similar-names.js'

const namedMax = 3

export function Compared({
  pasted,
  clusterId,
}: {
  readonly pasted: Pasted
  readonly clusterId: string
}) {
  const { below } = pasted
  const [answers, setAnswers] = useState<ReadonlyMap<string, PasteChoice>>(new Map())
  const [prune, setPrune] = useState(false)
  const [areSimilarSame, setSimilarSame] = useState<boolean | undefined>(undefined)
  const client = useMemo(readOnce, [])
  const targets = useMemo(() => readSealTargets(clusterId, below), [])
  const version = JSON.stringify([prune, areSimilarSame, ...answers])
  const answer = useSettled(async () => {
    const request = { pasted, clusterId, answers, prune, areSimilarSame, ...(await targets) }
    return { version, plan: await planPaste(client, request) }
  }, version)
  // After a failure the rows stay, so that the choice which caused it can be undone.
  const last = useRef<PastePlan | undefined>(undefined)
  if (answer.kind === 'ready') last.current = answer.value.plan
  const plan = last.current
  const top = useRef<HTMLDivElement>(null)
  useEffect(() => top.current?.focus(), [])
  const isCurrent = answer.kind === 'ready' && answer.value.version === version
  const choose = (paths: readonly string[], choice: PasteChoice): void =>
    setAnswers((before) => new Map([...before, ...paths.map((path) => [path, choice] as const)]))
  return (
    <div ref={top} class="stack paste" tabIndex={-1}>
      {plan !== undefined && (
        <Panel title="Settings">
          <div class="stack">
            <SimilarNames
              similar={plan.similar}
              below={below}
              areSame={areSimilarSame}
              answer={setSimilarSame}
            />
            <p role="status">
              {(plan.similar.size === 0 || areSimilarSame !== undefined) && summaryOf(plan)}
            </p>
            <Rows rows={plan.rows} {...{ below, answers, choose }} />
            {plan.missing.length > 0 && (
              <label class="choice">
                <input type="checkbox" checked={prune} onChange={() => setPrune(!prune)} /> Delete
                the {counted(plan.missing.length, 'value')} that the file lacks:{' '}
                <span class="quiet">
                  {firstFew(plan.missing, namedMax, (path) => escapeLine(path.slice(below.length)))}
                </span>
              </label>
            )}
            {plan.remarks.map((text) => (
              <Notice key={text} tone="warn">
                <Advice of={escapeLine(text)} />
              </Notice>
            ))}
          </div>
        </Panel>
      )}
      {answer.kind === 'failed' ? (
        <FailureNote failure={answer.failure} />
      ) : isCurrent ? (
        <Proposal key={version} plan={answer.value.plan} below={below} />
      ) : (
        <Loading text="Comparing …" />
      )}
    </div>
  )
}

/** Each answer plans again. That is quick and changes no other row if the cluster is read only once. */
function readOnce(): ClusterReads {
  const { get, list, history, getChange } = nodeClient
  return {
    ...nodeClient,
    get: once(get),
    list: once(list),
    history: once(history),
    getChange: once(getChange),
    listChanges: once((query?: ChangesQuery) => nodeClient.listChanges(query)),
  }
}

function summaryOf({ rows, same }: PastePlan): string {
  const names = {
    new: 'new',
    changed: 'changed',
    sealed: 'sealed already',
    missing: 'not in the file',
  }
  const counts = Object.entries(names).flatMap(([edit, name]) => {
    const { length } = rows.filter((row) => row.edit === edit)
    return length === 0 ? [] : `${length} ${name}`
  })
  return `${[...counts, `${same} unchanged`].join(', ')}.`
}

function Proposal({
  plan: { rows, change },
  below,
}: {
  readonly plan: PastePlan
  readonly below: string
}) {
  if (change === undefined) {
    const { length } = rows.filter(({ chosen }) => chosen === undefined)
    const open = length === 0 ? 'question' : counted(length, 'open question')
    return <p class="propose-pending">Answer the {open} above to go on.</p>
  }
  const { ops, reason, notSecret, replacesSecret } = change
  if (ops.length === 0) return <Notice tone="good">There is nothing to propose.</Notice>
  const fixed: ProposalRequest = {
    ops,
    title: titleOfEdits(ops),
    notSecret: notSecret.map((path) => ({ path })),
    asserts: [],
    dependsOn: [],
  }
  return (
    <ProposalForm
      fixed={fixed}
      draftName={`paste ${below}`}
      notes={reason}
      isKnownRotation={replacesSecret}
      edits={[]}
      isFixed
    />
  )
}
