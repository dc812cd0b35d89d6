/** Those who were removed, each with what is left to do. */
import { hasEmail } from '../../domain/logins/index.js'
import { Answered } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { sponsoredBy, type Directory, type DirectoryMember } from './directory.js'
import { LastingLogin } from './lasting-login.js'
import { taskLink } from './links.js'
import { Identity } from './member-facts.js'
import { SeenSecrets, useSecretSearch } from './seen-secrets.js'

export function RemovedList({
  directory,
  members,
}: {
  readonly directory: Directory
  readonly members: readonly DirectoryMember[]
}) {
  const search = useSecretSearch()
  return (
    <ul class="stack" aria-label="Removed">
      {members.map(({ person }) => {
        const { id } = person
        const agents = sponsoredBy(directory, id)
        return (
          <li key={id} class="panel stack">
            <Identity of={person} />
            {person.kind === 'human' && !hasEmail(person) && <LastingLogin id={id} />}
            {agents.length > 0 && (
              <Notice tone="warn">
                {agents.join(', ')} cannot propose, because the sponsor {id} was removed.{' '}
                <a href={taskLink('hand-over', { id })}>Choose a new sponsor</a>
              </Notice>
            )}
            <div class="people-secrets">
              <h2>Secrets to rotate</h2>
              <Answered answer={search}>
                {(found) => (
                  <SeenSecrets {...{ found, id, agents }} isHuman={person.kind === 'human'} />
                )}
              </Answered>
            </div>
          </li>
        )
      })}
    </ul>
  )
}
