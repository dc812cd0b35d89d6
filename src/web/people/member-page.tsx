/** One person, pipeline or service, with all that can be changed about them. */
import { shortCode } from '../../core/signing/index.js'
import { Badge } from '../parts/badge.js'
import { PageHeader, Panel } from '../parts/layout.js'
import { onDemand } from '../parts/on-demand.js'
import { Facts, Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { Empty } from '../parts/answered.js'
import { sponsoredBy, type Directory, type DirectoryMember, type MemberKey } from './directory.js'
import { MemberLink, taskLink, Trail } from './links.js'
import { Groups, KeyState, kindOfKey, OtherNames, Scope, Sponsor } from './member-facts.js'

export const RemovedList = onDemand(async () => (await import('./removed-list.js')).RemovedList)

const kinds = { human: 'Person', agent: 'Pipeline or AI agent', service: 'Service' } as const

export function MemberPage({
  directory,
  member,
}: {
  readonly directory: Directory
  readonly member: DirectoryMember
}) {
  const { person, keys } = member
  const { id, kind, status } = person
  const isRemoved = status === 'removed'
  const agents = sponsoredBy(directory, id)
  return (
    <div class="people-member">
      <PageHeader
        title={id}
        trail={<Trail />}
        actions={
          !isRemoved && (
            <a class="button danger" href={taskLink('remove', { id })}>
              Remove {id}
            </a>
          )
        }
      >
        <Badge tone={({ active: 'good', suspended: 'warn', removed: 'plain' } as const)[status]}>
          {status}
        </Badge>
        <span>{kinds[kind]}</span>
        <OtherNames of={person} />
      </PageHeader>
      <div class="stack">
        {isRemoved ? (
          <RemovedList directory={directory} members={[member]} />
        ) : (
          <Panel
            title="Access"
            actions={
              <a class="button" href={taskLink('groups', { id })}>
                Change groups
              </a>
            }
          >
            <Facts
              label="Access"
              rows={[
                ['Groups', <Groups of={member} />],
                kind === 'agent'
                  ? ['Sponsor', <Sponsor of={person} directory={directory} />]
                  : null,
                kind === 'human'
                  ? null
                  : [kind === 'agent' ? 'Proposes in' : 'Reads', <Scope of={person} />],
                agents.length === 0
                  ? null
                  : [
                      'Sponsors',
                      <span class="row">
                        {agents.map((agent) => (
                          <MemberLink key={agent} id={agent} />
                        ))}
                      </span>,
                    ],
              ]}
            />
          </Panel>
        )}
        <Panel
          title="Keys"
          actions={
            kind === 'human' &&
            !isRemoved && (
              <a class="button" href={taskLink('invite', { id })}>
                Add a key
              </a>
            )
          }
        >
          {keys.length === 0 ? (
            <Empty>{id} has no key, and so cannot sign.</Empty>
          ) : (
            <Table
              label="Keys"
              columns={keyColumns(member)}
              rows={keys}
              keyOf={({ key }) => key.keyId}
            />
          )}
        </Panel>
      </div>
    </div>
  )
}

function keyColumns({ person }: DirectoryMember): readonly Column<MemberKey>[] {
  return [
    { title: 'Fingerprint', of: ({ key }) => <code>{shortCode(key.keyId)}</code> },
    { title: 'Kind', of: ({ key }) => kindOfKey(key, person) },
    { title: 'May', of: ({ key }) => key.uses.join(', ') },
    {
      title: 'Added',
      of: ({ registeredAt }) => registeredAt !== undefined && <Age ms={registeredAt} />,
    },
    {
      title: 'State',
      of: (one) => (
        <span class="row people-key-state">
          <KeyState of={one} />
          {one.state !== 'revoked' && (
            <a
              href={taskLink('revoke', { id: person.id, key: one.key.keyId })}
              aria-label={`Revoke ${shortCode(one.key.keyId)}`}
            >
              Revoke
            </a>
          )}
        </span>
      ),
    },
  ]
}
