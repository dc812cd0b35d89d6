/** The standing approvals and temporary changes. Cards keep their order, and what comes and goes stands below them. */
import { pathsOfStanding } from '../../core/approval/index.js'
import type { StandingList, StandingView } from '../../domain/queries/index.js'
import { SearchField } from '../find/search-field.js'
import { CannotSign, useObstacles } from '../keys/can-sign.js'
import { useSigner } from '../keys/signer.js'
import { Answered, Empty } from '../parts/answered.js'
import { PageHeader } from '../parts/layout.js'
import { linkTo, type Query } from '../routes.js'
import { ApprovalCard } from './approval-card.js'
import { ApprovalRows } from './approval-rows.js'
import { ownFirst, useStandingList } from './standing-list.js'
import { TemporaryChanges } from './temporary-changes.js'

/** Each card reads its values again after every change. */
const cardsMax = 12

export function StandingApprovals({ query: { q = '' } }: { readonly query: Query }) {
  const answer = useStandingList()
  const obstacle = useObstacles()('propose')
  return (
    <div class="standing">
      <PageHeader
        title="Switches"
        actions={
          <a class="button" href={linkTo(['switch'])}>
            New switch
          </a>
        }
      >
        A switch is a standing approval: it lets one person set values that were approved in
        advance.
      </PageHeader>
      <div class="stack">
        <CannotSign obstacle={obstacle} to="use one" />
        <SearchField
          label="Search switches"
          placeholder="Name or path"
          text={q}
          linkFor={(text) => linkTo(['standing'], { q: text })}
        />
        <Answered answer={answer}>
          {(list) => <Found list={list} text={q.toLowerCase()} />}
        </Answered>
      </div>
    </div>
  )
}

function Found({
  list: { approvals, temporary },
  text,
}: {
  readonly list: StandingList
  readonly text: string
}) {
  const has = (words: readonly string[]): boolean =>
    words.some((word) => word.toLowerCase().includes(text))
  const isExact = ({ name }: StandingView): number => Number(name === text)
  const found = ownFirst(approvals, useSigner()?.person)
    .filter(({ name, document }) => has([name, ...pathsOfStanding(document)]))
    .sort((a, b) => isExact(b) - isExact(a))
  return (
    <>
      {approvals.length === 0 && (
        <Empty>
          There are no switches yet. <a href={linkTo(['switch'])}>Create the first one</a> for a
          value that must change without waiting, such as a log level, or give{' '}
          <a href={linkTo(['flags'])}>a flag</a> a kill switch.
        </Empty>
      )}
      {approvals.length > 0 && found.length === 0 && <Empty>No switch matches.</Empty>}
      {found.slice(0, cardsMax).map((approval) => (
        <ApprovalCard key={`${approval.changeId} ${text}`} approval={approval} search={text} />
      ))}
      <TemporaryChanges
        approvals={approvals}
        temporary={temporary.filter(({ standing = '', paths }) => has([standing, ...paths]))}
      />
      <ApprovalRows title="More switches" approvals={found.slice(cardsMax)} />
    </>
  )
}
