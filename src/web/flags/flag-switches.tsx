/** The kill switch of a flag, and its other switches. */
import { allowsValue } from '../../core/approval/index.js'
import {
  killVariantOf,
  meaningOfWord,
  toggleOf,
  type StoredFlag,
  type Targeted,
} from '../../domain/flags/index.js'
import type { RelatedChange, StandingView } from '../../domain/queries/index.js'
import { choosersText } from '../../domain/governance/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { isStandingValid } from '../../domain/changes/index.js'
import { Panel } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import { ApprovalRows } from '../standing/approval-rows.js'
import { allowedFor } from './flag-now.js'
import type { Wishing } from './use-wish.js'
import { Waiting } from './waiting.js'

interface SwitchesProps {
  readonly path: string
  readonly stored: StoredFlag
  readonly now: Targeted | undefined
  readonly approvals: readonly StandingView[]
  /** Those that this person can use. */
  readonly usable: readonly StandingView[]
  /** The open changes of its switches. */
  readonly waiting: readonly RelatedChange[]
  readonly canSign: boolean
  readonly wishing: Wishing
}

export function FlagSwitches(props: SwitchesProps) {
  const { path, approvals } = props
  return (
    <>
      <Panel
        title="Kill switch"
        actions={<a href={linkTo(['switch'], { path })}>Approve steps in advance</a>}
      >
        <div class="stack">
          <KillSwitch {...props} />
        </div>
      </Panel>
      <ApprovalRows
        title="Switches"
        path={props.stored.path}
        approvals={approvals.filter((approval) => allowedFor(path, approval).length > 0)}
      />
    </>
  )
}

function KillSwitch(props: SwitchesProps) {
  const { path, stored, now, approvals, usable, waiting, canSign, wishing } = props
  const variant = killVariantOf(stored.flag)
  const killed = meaningOfWord(stored, variant, variant)
  const kills = approvals.filter((approval) =>
    allowedFor(path, approval).some(
      (one) => killed.kind === 'value' && allowsValue(one, killed.value),
    ),
  )
  const own = kills.find((approval) => usable.includes(approval))
  const found = own ?? kills.find(isStandingValid) ?? kills[0]
  if (waiting.length > 0 && (found === undefined || !isStandingValid(found))) {
    return (
      <>
        <p>None is in force yet, so turning it off has to wait for approvals.</p>
        <Waiting changes={waiting} />
      </>
    )
  }
  if (found === undefined) {
    return (
      <>
        <p>This flag has none, so turning it off has to wait for approvals.</p>
        <p>
          <a class="button" href={linkTo(['switch'], { path, kind: 'kill' })}>
            Create a kill switch
          </a>
        </p>
      </>
    )
  }
  const name = <strong>{escapeLine(found.name)}</strong>
  if (own === undefined && !isStandingValid(found)) {
    return (
      <p>
        The kill switch {name} is out of force.{' '}
        <a href={linkTo(['switch'], { renew: found.name })}>Renew it</a>
      </p>
    )
  }
  if (own === undefined) {
    return found.state === 'used-up' ? (
      <p>The kill switch {name} is used up for today.</p>
    ) : (
      <p>
        The kill switch {name} is for {choosersText(found.document)}.
      </p>
    )
  }
  if (
    now !== undefined &&
    [now.otherwise, ...now.rules.map((rule) => rule.variant)].every((one) => one === variant)
  )
    return <p>The flag is off. With {name} you can turn it off again at any time.</p>
  return (
    <>
      <p>With {name} you can do this alone. The rules are kept for later.</p>
      <p>
        <button type="button" class="danger" disabled={!canSign} onClick={() => wishing.ask('off')}>
          {toggleOf(stored.flag)
            ? 'Turn off for all users'
            : `Give all users ${escapeLine(variant)}`}
        </button>
      </p>
    </>
  )
}
