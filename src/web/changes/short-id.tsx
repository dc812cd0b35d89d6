/** Resolves an id prefix in a link to its change, or offers a choice among several. */
import { useEffect } from 'preact/hooks'
import { listOf, membersOf } from '../../base/unknown-json.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { ChangeAnswer, ChangeCandidate } from '../../server/api/status-port/index.js'
import { useAnswer, type Failure } from '../http.js'
import { Advice } from '../parts/advice.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { StateBadge } from '../parts/badge.js'
import { PageHeader } from '../parts/layout.js'
import { Table } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { changePath } from './open-answer.js'

export function ShortId({ given }: { readonly given: string }) {
  const digits = given.trim().toLowerCase()
  const isId = /^[0-9a-f]{4,32}$/.test(digits)
  const answer = useAnswer<ChangeAnswer>(isId ? changePath(digits, undefined) : null)
  const found = answer.kind === 'ready' ? answer.value.change.changeId : undefined
  const isOther = found?.startsWith(digits) === false
  useEffect(() => {
    // Replace the history entry, so that Back does not return here and redirect again.
    if (found !== undefined && !isOther) location.replace(linkTo(['changes', found]))
  }, [found])
  if (!isId) {
    const message = `“${escapeLine(given)}” is not a change id. An id has 4 to 32 digits from 0-9 and a-f.`
    return <NotFound given={given} failure={{ code: 'INPUT_INVALID', message, retryable: false }} />
  }
  if (isOther) {
    const message = 'The node sent a different change.'
    return (
      <NotFound given={given} failure={{ code: 'CONTENT_MISMATCH', message, retryable: false }} />
    )
  }
  if (answer.kind !== 'failed') return <Answered answer={answer}>{() => null}</Answered>
  const { details } = membersOf(answer.failure)
  const candidates = listOf(membersOf(details)['candidates']) as readonly ChangeCandidate[]
  if (candidates.length === 0) return <NotFound given={given} failure={answer.failure} />
  return (
    <>
      <PageHeader title={`Several changes begin with ${digits}`}>Choose one.</PageHeader>
      <Table
        label="Changes"
        rows={candidates}
        keyOf={({ changeId }) => changeId}
        columns={columns}
      />
    </>
  )
}

const columns = [
  {
    title: 'Change',
    of: ({ changeId, title }: ChangeCandidate) => <TitleLink of={{ changeId, title }} />,
  },
  { title: 'State', of: (change: ChangeCandidate) => <StateBadge of={change} /> },
  { title: 'Author', of: ({ author }: ChangeCandidate) => escapeLine(author) },
  { title: 'Proposed', of: ({ openedAt }: ChangeCandidate) => <Age ms={openedAt} /> },
  { title: 'Id', of: ({ changeId }: ChangeCandidate) => <code>{changeId}</code> },
]

export function NotFound({
  given,
  failure,
}: {
  readonly given: string
  readonly failure: Failure
}) {
  if (failure.details?.isRedacted === true) {
    return (
      <>
        <PageHeader title="This change is redacted">Only auditors can read it.</PageHeader>
        <p>
          <Advice of={escapeLine(failure.message)} />
        </p>
      </>
    )
  }
  const isUnknown = failure.code === 'UNKNOWN_CHANGE' || failure.code === 'INPUT_INVALID'
  return (
    <>
      <PageHeader title={isUnknown ? 'Change not found' : 'This change cannot be shown'} />
      <FailureNote failure={failure} />
      {isUnknown && (
        <p>
          <a href={linkTo(['changes'], { q: given })}>Search the changes</a>
        </p>
      )}
    </>
  )
}
