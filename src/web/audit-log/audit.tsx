/** The audit log of the cluster, which this browser verifies while it shows it. */
import { useEffect, useState } from 'preact/hooks'
import { leafTypes, type LeafType } from '../../core/audit/index.js'
import { plainWords } from '../../domain/wording/index.js'
import { callWorker } from './call-worker.js'
import type { ServedLogCheck } from './check-log.js'
import { recheckLog, pin, forgetLog, useLog, type Pinned, type WatchedLog } from './watched-log.js'
import { Answered } from '../parts/answered.js'
import { Badge, type Tone } from '../parts/badge.js'
import { PageHeader, submitTo } from '../parts/layout.js'
import { Age } from '../parts/time.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'
import { Leaves, type LeafPosition } from './audit-leaves.js'

export function Audit({ query }: { readonly query: Query }) {
  const log = useLog()
  const certified = useLive(({ nodeState }) => nodeState?.status.audit?.certified?.size)
  useEffect(() => {
    void recheckLog()
  }, [certified])
  const { pinned } = log
  const position = positionIn(query)
  return (
    <div class="audit">
      <PageHeader
        title="Audit log"
        actions={
          <>
            <a class="button" href={linkTo(['evidence'])}>
              Evidence for an auditor
            </a>
            <a class="button" href={linkTo(['verify'])}>
              Verify a receipt
            </a>
          </>
        }
      />
      <Answered answer={log.check}>
        {(check) => (
          <div class="stack">
            <div class="panel">
              <p>
                <strong>{check.size.toLocaleString()}</strong> events in{' '}
                <code class="quiet">{check.origin}</code>
              </p>
              <Checks log={log} check={check} />
              <TrustForm pinned={pinned} />
            </div>
            <div class="panel">
              <Filter position={position} size={check.size} />
              <Leaves check={check} position={position} />
            </div>
          </div>
        )}
      </Answered>
    </div>
  )
}

function positionIn({ change = '', person = '', type = '', before, leaf }: Query): LeafPosition {
  const index = indexIn(leaf)
  // A link to one leaf shows it with its neighbours, unfiltered.
  const filter = index === null ? { change, person, type } : { change: '', person: '', type: 'all' }
  return { filter, before: indexIn(before), leaf: index }
}

function indexIn(text: string | undefined): number | null {
  return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : null
}

/** The inputs are uncontrolled, because each new checkpoint rerenders them and must not erase what is being typed. */
function Filter({ position, size }: { readonly position: LeafPosition; readonly size: number }) {
  const { filter, leaf } = position
  return (
    <form
      class="filter"
      role="search"
      key={JSON.stringify(position)}
      onSubmit={submitTo((given) => {
        location.hash = linkTo(['audit'], Object.fromEntries(given) as Query)
      })}
    >
      <label>
        Change <input name="change" defaultValue={filter.change} placeholder="id" size={10} />
      </label>
      <label>
        Person <input name="person" defaultValue={filter.person} size={10} />
      </label>
      <label>
        Type{' '}
        <select name="type">
          <option value="">all actions</option>
          <option value="all" selected={filter.type === 'all'}>
            actions, checkpoints and ticks
          </option>
          {leafTypes.map((type) => (
            <option key={type} value={type} selected={type === filter.type}>
              {leafTypeText(type)}
            </option>
          ))}
        </select>
      </label>
      <label>
        Go to event{' '}
        <input
          name="leaf"
          type="number"
          min={0}
          max={size - 1}
          defaultValue={leaf === null ? '' : String(leaf)}
          size={8}
        />
      </label>
      <button type="submit">Show</button>
    </form>
  )
}

const plainNames: Partial<Record<LeafType, string>> = {
  stood: 'initial state',
  risk: 'risk report',
  state: 'state changed',
  tallied: 'stage report',
  selected: 'replicas selected',
  node_judged: 'node health report',
  tick: 'time confirmed',
  root: 'state hash',
}

/** The name of a leaf's type for people. The address and the exports keep the recorded name. */
function leafTypeText(type: LeafType): string {
  return plainNames[type] ?? type.replaceAll('_', ' ')
}

/** Shows the browser's checks of the log: who signed it, and whether it was only appended to. */
function Checks({ log, check }: { readonly log: WatchedLog; readonly check: ServedLogCheck }) {
  return (
    <dl class="checks">
      <Signed check={check} pinned={log.pinned?.name ?? null} />
      <Grown check={check} seenBeforeMs={log.seenBeforeMs} />
    </dl>
  )
}

const verdicts: Readonly<Record<'valid' | 'undecided' | 'invalid', readonly [Tone, string]>> = {
  valid: ['good', 'signatures verified'],
  undecided: ['bad', 'too few trusted signatures'],
  invalid: ['bad', 'invalid signature'],
}

function Signed({
  check,
  pinned,
}: {
  readonly check: ServedLogCheck
  readonly pinned: string | null
}) {
  const { signed } = check
  const [tone, words] =
    signed === null ? (['plain', 'signatures not verified'] as const) : verdicts[signed.verdict]
  return (
    <>
      <dt>
        <Badge tone={tone}>{words}</Badge>
      </dt>
      <dd>
        {signed === null ? (
          'Set a trust policy below, and this browser verifies who signed the log.'
        ) : (
          <>
            {signed.verdict === 'valid'
              ? `Signed by ${signed.by.join(', ')}, which satisfies ${pinned ?? ''}`
              : signed.findings.map(({ found }) => found).join('; ')}
            {signed.atMs !== null && (
              <>
                . Last signed <Age ms={signed.atMs} />
              </>
            )}
            .
          </>
        )}
      </dd>
    </>
  )
}

const growths: Readonly<Record<ServedLogCheck['growth'], readonly [Tone, string]>> = {
  first: ['plain', 'seen for the first time'],
  same: ['good', 'history unchanged'],
  grown: ['good', 'history unchanged'],
  smaller: ['warn', 'shorter than before'],
  unproven: ['bad', 'hashes do not match'],
  'other-log': ['warn', 'different log'],
  'other-root': ['bad', 'history rewritten'],
  'other-history': ['bad', 'history rewritten'],
  'set-back': ['bad', 'history truncated'],
}

function Grown({
  check,
  seenBeforeMs,
}: {
  readonly check: ServedLogCheck
  readonly seenBeforeMs: number | null
}) {
  const { growth, sizeBefore } = check
  const [tone, words] = growths[growth]
  const before = (
    <>
      {sizeBefore.toLocaleString()} events{' '}
      {seenBeforeMs !== null && (
        <>
          that this browser saw <Age ms={seenBeforeMs} />
        </>
      )}
    </>
  )
  return (
    <>
      <dt>
        <Badge tone={tone}>{words}</Badge>
      </dt>
      <dd>
        {growth === 'first' && 'From now on this browser warns you if the history is rewritten.'}
        {(growth === 'same' || growth === 'grown') && <>The log still begins with the {before}.</>}
        {growth === 'smaller' && (
          <>
            This node lacks some of the {before}. A node that has just started catches up soon. If
            it does not, open the page of another node.
          </>
        )}
        {growth === 'unproven' &&
          'The hashes from this node do not match the signed checkpoint. Use another node, and report this to the operator.'}
        {growth === 'other-log' && (
          <>
            This address served the log of a different cluster before.{' '}
            <button type="button" onClick={() => void forgetLog()}>
              Accept the new log
            </button>
          </>
        )}
        {tone === 'bad' && growth !== 'unproven' && 'See the alarm above.'}
      </dd>
    </>
  )
}

function TrustForm({ pinned }: { readonly pinned: Pinned | null }) {
  const [refusal, setRefusal] = useState<string | null>(null)
  const take = async (name: string, text: string): Promise<void> => {
    const checked = await callWorker('checkTrust', text)
    const why = checked.kind === 'failed' ? checked.failure.message : checked.value
    setRefusal(why)
    if (why === null) await pin({ name, text, atMs: Date.now() })
  }
  return (
    <details class="trust">
      <summary>{pinned === null ? 'Set a trust policy' : `Trust policy: ${pinned.name}`}</summary>
      <p>
        Use the cluster's <code>genesis.json</code> or the output of{' '}
        <code>countersign audit policy</code>. Get it from a person you trust, not from this node.
        It stays in this browser.
      </p>
      <p>
        <label>
          File{' '}
          <input
            type="file"
            onChange={({ currentTarget: { files } }) => {
              const [file] = files ?? []
              if (file !== undefined) void file.text().then((text) => take(file.name, text))
            }}
          />
        </label>
      </p>
      <form
        onSubmit={submitTo((given) => {
          const text = given.get('text')
          if (typeof text === 'string') void take('the pasted text', text)
        })}
      >
        <label for="trust-text">Or paste the text</label>
        <textarea id="trust-text" name="text" rows={4} spellcheck={false} />
        <button type="submit">Use this text</button>
      </form>
      {refusal !== null && (
        <p class="failure" role="alert">
          Not a valid genesis or trust policy: {plainWords(refusal).replace(/\.?$/, '.')}
        </p>
      )}
      {pinned !== null && (
        <p>
          Set <Age ms={pinned.atMs} />.{' '}
          <button type="button" onClick={() => void pin(null)}>
            Remove the trust policy
          </button>
        </p>
      )}
    </details>
  )
}
