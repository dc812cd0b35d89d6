import { useState } from 'preact/hooks'
import { shortId } from '../../base/short-id.js'
import { escapeLine } from '../../domain/wording/index.js'
import { callWorker } from './call-worker.js'
import { changeIn, type FoundLeaf, type FoundLeaves, type LeafFilter } from './find-leaves.js'
import { leafSentence } from './leaf-sentence.js'
import type { ServedLogCheck } from './check-log.js'
import type { Answer } from '../http.js'
import { readToken } from '../keys/read-token.js'
import { useSigner } from '../keys/signer.js'
import { Answered, Empty } from '../parts/answered.js'
import { Badge } from '../parts/badge.js'
import { Time } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useLive, type ListedChangeRow } from '../store.js'
import { useSettled, valueIn } from '../settled.js'

export interface LeafPosition {
  readonly filter: LeafFilter
  /** Shows the leaves before this index, or the newest if null. */
  readonly before: number | null
  /** The leaf to expand, if any. */
  readonly leaf: number | null
}

const pageLength = 50

export function Leaves({
  check,
  position,
}: {
  readonly check: ServedLogCheck
  readonly position: LeafPosition
}) {
  const latest = useLive(({ nodeState }) => nodeState?.changes) ?? noChanges
  return (
    <Answered answer={useLeaves(check, position)}>
      {(found) => (
        <>
          <p class="quiet" role="status">
            {summaryOf(found)}
          </p>
          <ol class="leaves" aria-label="Events, newest first">
            {found.leaves.map((leaf) => (
              <Leaf
                key={leaf.index}
                leaf={leaf}
                titleOf={(id) =>
                  titleIn(found, id) ??
                  latest.flatMap((one) => (one.changeId === id ? escapeLine(one.title) : []))[0]
                }
                isOpen={leaf.index === position.leaf}
              />
            ))}
          </ol>
          <Further found={found} position={position} />
        </>
      )}
    </Answered>
  )
}

const noChanges: readonly ListedChangeRow[] = []

/** Returns the title of a change, if its proposal is on this page. */
function titleIn({ leaves }: FoundLeaves, changeId: string): string | undefined {
  const proposal = leaves.find(
    ({ fields }) => fields?.type === 'proposed' && changeIn(fields) === changeId,
  )
  const title = proposal?.fields?.body['title']
  return typeof title === 'string' ? escapeLine(title) : undefined
}

/** The previous result stays until the next one arrives. */
function useLeaves(
  { size, root }: ServedLogCheck,
  { filter, before, leaf }: LeafPosition,
): Answer<FoundLeaves> {
  const signer = useSigner()
  const from = leaf === null ? before : Math.min(size, leaf + pageLength / 2)
  const query = { size, root, before: from ?? size, limit: pageLength, filter }
  return useSettled(
    async () => valueIn(await callWorker('leaves', { ...query, token: await readToken() })),
    JSON.stringify([root, before, leaf, filter, signer?.keyId]),
  )
}

function summaryOf({ leaves, keptFrom }: FoundLeaves): string {
  const wrong = leaves.filter(({ proof }) => proof !== 'included').length
  const removed =
    keptFrom === 0 ? '' : ` The cluster has removed the content of the events before ${keptFrom}.`
  if (wrong > 0) {
    return `${wrong} of these ${leaves.length} events failed verification.${removed}`
  }
  if (leaves.length === 0) return `No events found.${removed}`
  return `This browser has verified that these ${leaves.length} events are in the signed log.${removed}`
}

function Leaf({
  leaf,
  titleOf,
  isOpen,
}: {
  readonly leaf: FoundLeaf
  readonly titleOf: (changeId: string) => string | undefined
  readonly isOpen: boolean
}) {
  const [isShown, show] = useState(isOpen)
  const { index, fields, proof } = leaf
  const change = fields === null ? '' : changeIn(fields)
  return (
    <li class={proof === 'included' ? undefined : 'wrong'} id={`leaf-${index}`}>
      <details
        open={isOpen}
        onToggle={({ currentTarget }) => {
          show(currentTarget.open)
        }}
      >
        <summary>
          <span class="number">{index}</span>
          <span class="when">{fields !== null && <Time ms={fields.ts} />}</span>
          <span class="what">
            {fields === null ? 'unreadable event' : <Sentence of={leafSentence(fields)} />}
            {proof !== 'included' && <Badge tone="bad">{proofWords[proof]}</Badge>}
          </span>
          <span class="about" dir="auto">
            {change !== '' && (titleOf(change) ?? <code>{shortId(change)}</code>)}
          </span>
        </summary>
        {isShown && <Particulars leaf={leaf} change={change} />}
      </details>
    </li>
  )
}

/** The text in quotes was written by a user, so it gets its own direction. */
function Sentence({ of }: { readonly of: string }) {
  const parts = of.split(/(?<=“)(.*)(?=”)/su)
  return (
    <>{parts.map((part, at) => (at === 1 ? <UserText key={at} of={part} /> : escapeLine(part)))}</>
  )
}

function Particulars({ leaf, change }: { readonly leaf: FoundLeaf; readonly change: string }) {
  const { fields, command } = leaf
  return (
    <div class="raw">
      {change !== '' && (
        <p>
          <a href={linkTo(['changes', change])}>Open the change</a>,{' '}
          <a href={linkTo(['audit'], { change })}>show all its events</a>
        </p>
      )}
      <Raw title="Leaf" value={fields} />
      {command !== null && <Raw title="Signed message" value={command} />}
    </div>
  )
}

const proofWords = { altered: 'altered', unproven: 'not in the signed log' } as const

function Raw({ title, value }: { readonly title: string; readonly value: unknown }) {
  return (
    <figure>
      <figcaption>{title}</figcaption>
      <pre tabIndex={0}>{JSON.stringify(value, null, 2)}</pre>
    </figure>
  )
}

function Further({
  found,
  position,
}: {
  readonly found: FoundLeaves
  readonly position: LeafPosition
}) {
  const { next } = found
  const { filter } = position
  const isFiltered = filter.type !== 'all'
  const isNewest = position.before === null && position.leaf === null
  if (found.leaves.length === 0 && next === null && isNewest) {
    return <Empty>Nothing in the log matches this filter.</Empty>
  }
  return (
    <nav class="further" aria-label="Pages">
      {!isNewest && <a href={linkTo(['audit'], { ...filter })}>Newest</a>}
      {next !== null && (
        <a href={linkTo(['audit'], { ...filter, before: next })}>
          {isFiltered && found.leaves.length < pageLength
            ? `Continue the search before event ${next}`
            : 'Older'}
        </a>
      )}
    </nav>
  )
}
