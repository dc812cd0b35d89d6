/** The People view: the list, the page of one member, and the tasks that begin there. */
import { Answered, Empty, Loading } from '../parts/answered.js'
import { PageHeader } from '../parts/layout.js'
import { onDemand } from '../parts/on-demand.js'
import { UserText } from '../parts/user-text.js'
import type { Query } from '../routes.js'
import { useDirectory, type Directory } from './directory.js'
import { Trail } from './links.js'
import { MemberList } from './member-list.js'
import { MemberPage } from './member-page.js'

// The tasks need the rules, the risk report and the forms. The list does not wait for those.
const Task = onDemand(async () => (await import('./task.js')).Task)

export function People({ query }: { readonly query: Query }) {
  return query['do'] === undefined ? (
    <Members query={query} />
  ) : (
    <Task key={location.hash} query={query} />
  )
}

function Members({ query }: { readonly query: Query }) {
  const answer = useDirectory()
  const { id } = query
  if (id === undefined) return <MemberList {...{ answer, query }} />
  return <Answered answer={answer}>{(directory) => <One {...{ directory, id }} />}</Answered>
}

function One({ directory, id }: { readonly directory: Directory; readonly id: string }) {
  if (!directory.isComplete) return <Loading />
  const member = directory.members.find(({ person }) => person.id === id)
  if (member !== undefined) return <MemberPage key={id} {...{ directory, member }} />
  return (
    <>
      <PageHeader title="Not a member" trail={<Trail />} />
      <Empty>
        Nobody is called <UserText of={id} />. <a href="#/people">Show all people</a>
      </Empty>
    </>
  )
}
