/** All flags: a row for each, and a column for each environment. The node lists one page at a time. */
import { useRef } from 'preact/hooks'
import { counted } from '../../base/wording.js'
import { flagsFolder, flagsFolderOf } from '../../domain/flags/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import { environmentText } from '../../domain/services/index.js'
import type { FlagCell, FlagRow, FlagsAnswer } from '../../server/api/status-port/index.js'
import { SearchField } from '../find/search-field.js'
import { useAnswer } from '../http.js'
import { CannotSign, useObstacles } from '../keys/can-sign.js'
import { useSigner } from '../keys/signer.js'
import { Answered, Empty } from '../parts/answered.js'
import { onDemand } from '../parts/on-demand.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, routeWith, type Query } from '../routes.js'
import { PageLinks } from '../services/paged.js'
import { mayChoose, useStandingList } from '../standing/standing-list.js'
import { useLive } from '../store.js'
import { FlagControls } from './flag-controls.js'
import { allowedFor, approvedSteps, flagNow } from './flag-now.js'
import { useWish } from './use-wish.js'
import { Waiting } from './waiting.js'

const PromoteLink = onDemand(async () => (await import('./promote-link.js')).PromoteLink)

const columnsMax = 4
const linesInCellMax = 4

export function Flags({ query: { q = '', page = '' } }: { readonly query: Query }) {
  const signer = useSigner()
  const obstacle = useObstacles()('propose')
  const version = [useLive(({ nodeState }) => nodeState?.version), signer?.keyId].join()
  const asked = { q, page: /^[1-9]\d{0,8}$/.test(page) ? page : '' }
  const answer = useAnswer<FlagsAnswer>(routeWith('/flags', asked), version)
  // Keep showing the last result while the user types.
  const last = useRef(answer)
  if (answer.kind !== 'waiting') last.current = answer
  const standing = useStandingList()
  const approvals = standing.kind === 'ready' ? standing.value.approvals : []
  const usable = approvals.filter((approval) => mayChoose(approval, signer?.person))
  const isEmpty = answer.kind === 'ready' && answer.value.total === 0 && q === ''
  return (
    <>
      <PageHeader
        title="Flags"
        actions={
          isEmpty ? undefined : (
            <a class="button" href={linkTo(['flag'])}>
              New flag
            </a>
          )
        }
      />
      {isEmpty ? (
        <FirstFlag />
      ) : (
        <div class="stack">
          <CannotSign obstacle={obstacle} to="change a flag" />
          <div class="flags-search">
            <SearchField
              label="Search flags"
              placeholder="Name, service or environment"
              text={q}
              linkFor={(text) => linkTo(['flags'], { q: text })}
            />
          </div>
          <Answered answer={last.current}>
            {(list) => <Listing {...{ list, q, approvals, usable }} canSign={obstacle === null} />}
          </Answered>
        </div>
      )}
    </>
  )
}

function FirstFlag() {
  return (
    <Panel title="There are no flags yet that you can read" class="flag-form">
      <div class="stack">
        <p>
          A flag turns a feature on for some users, without a deployment. Create one, and then
          choose who gets the feature.
        </p>
        <p>
          <a class="button first" href={linkTo(['flag'])}>
            Create the first flag
          </a>
        </p>
      </div>
    </Panel>
  )
}

interface Powers {
  /** The switches that this person can use. */
  readonly usable: readonly StandingView[]
  readonly canSign: boolean
}

function Listing({
  list,
  q,
  ...powers
}: { readonly list: FlagsAnswer; readonly q: string } & Powers) {
  const { rows, environments, total, page, pageSize, isCut } = list
  const own = environments.length > columnsMax ? columnsMax - 1 : columnsMax
  const groups = [...environments.slice(0, own).map((name) => [name]), environments.slice(own)]
  const columns = groups
    .filter((names) => names.length > 0)
    .map((names): Column<FlagRow> => ({
      title: names.map(environmentText).join(', '),
      of: ({ cells }) =>
        cells
          .filter(({ environment }) => names.includes(environment))
          .map((cell) => (
            <Cell
              key={cell.path}
              others={cells.filter(({ state }) => state === 'set')}
              cell={cell}
              isShared={names.length > 1}
              {...powers}
            />
          )),
    }))
  return (
    <div>
      {isCut && (
        <Notice tone="warn">
          The cluster has more values than one search covers, so flags may be missing here. Look for
          those under <a href={linkTo(['values'])}>Values</a>.
        </Notice>
      )}
      <p role="status" class="unseen">
        {counted(total, 'flag')}
      </p>
      {rows.length === 0 ? (
        <Empty>
          No flag matches. <a href={linkTo(['flags'])}>Show all flags</a>
        </Empty>
      ) : (
        <div class="panel services flags">
          <Table
            label="Flags"
            columns={[{ title: 'Flag', of: (row) => <Name row={row} /> }, ...columns]}
            rows={rows}
            keyOf={({ cells }) => cells[0]?.path ?? ''}
          />
        </div>
      )}
      <PageLinks
        {...{ page, pageSize, total }}
        linkFor={(at) => linkTo(['flags'], { q, page: at })}
      />
    </div>
  )
}

function Name({ row: { key, service, more } }: { readonly row: FlagRow }) {
  return (
    <>
      <strong class="flag-name">
        <UserText of={key} />
      </strong>
      <p class="quiet">
        <UserText of={service} />
      </p>
      {more > 0 && (
        <p class="quiet small">To see {counted(more, 'further environment')}, search for one.</p>
      )}
    </>
  )
}

const stateTexts = {
  unset: 'Not set',
  sealed: 'Holds a secret',
  large: 'Too large to show here',
} as const

function Cell({
  cell,
  others,
  isShared,
  usable,
  canSign,
}: {
  readonly cell: FlagCell
  /** The same flag in the environments that have it. */
  readonly others: readonly FlagCell[]
  readonly isShared: boolean
} & Powers) {
  const { path, environment, state, value = null, isRollingOut, waiting } = cell
  const wishing = useWish(path)
  const hasSwitch = usable.some((approval) => allowedFor(path, approval).length > 0)
  const isMissing = state === 'unset' && waiting.length === 0
  const flags = flagsFolderOf(path) ?? ''
  const place = { folder: flags.slice(0, -flagsFolder.length), name: path.slice(flags.length) }
  return (
    <div class="service-cell flag-cell" role="group" aria-label={path}>
      <p class={isShared ? 'service-environment shared' : 'service-environment'}>
        {environmentText(environment)}
      </p>
      {state === 'set' ? (
        <FlagControls
          {...{ path, value, canSign, wishing }}
          flag={flagNow(path, value)}
          steps={approvedSteps(path, usable)}
          linesMax={linesInCellMax}
        />
      ) : (
        <p class="quiet">{stateTexts[state]}</p>
      )}
      <Waiting changes={waiting} />
      {wishing.outcome}
      <p class="flag-foot">
        {state !== 'unset' && <a href={linkTo(['flag'], { path })}>Targeting and switches</a>}
        {isMissing && others.length > 0 && <PromoteLink path={path} sources={others} />}
        {isMissing && (
          <a href={linkTo(['flag'], { ...place, like: others[0]?.path })}>Add it here</a>
        )}
        {isRollingOut && <span class="tag">rolling out</span>}
        {hasSwitch && <span class="tag">you have a switch</span>}
      </p>
    </div>
  )
}
