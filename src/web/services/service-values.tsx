/** A service's values in all its environments, as one table in which they are compared and edited. */
import { useRef, useState } from 'preact/hooks'
import { groupedBy } from '../../base/grouped-by.js'
import type { ServiceDetail } from '../../domain/queries/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { keyLink } from '../keys/key-link.js'
import { useSigner } from '../keys/signer.js'
import { Empty, FailureNote, Loading } from '../parts/answered.js'
import { Table } from '../parts/table.js'
import { linkTo, type Query } from '../routes.js'
import { useRefreshed } from '../settled.js'
import { useHidings, useLive } from '../store.js'
import type { ValueEdit } from '../values/edits.js'
import { ProposalForm, type ProposalFields } from '../values/proposal-form.js'
import { AddSetting } from './add-setting.js'
import { readSettings, settingsMax, type ServiceSettings } from './read-settings.js'
import { SettingCell } from './setting-cell.js'

const rowsAtOnce = 100

const noTerms = { ops: [], asserts: [], dependsOn: [] }

interface Props {
  readonly service: ServiceDetail
  readonly query: Query
}

export function ServiceValues({ service: { name, cells }, query }: Props) {
  const rights = [useSigner()?.keyId, useHidings()].join()
  const places = cells.map(({ folder, isPartial, source }) => [folder, isPartial, source?.folder])
  const version = [useLive(({ nodeState }) => nodeState?.version), rights, places].join()
  const answer = useRefreshed(async () => ({ rights, read: await readSettings(cells) }), version)
  // A node that fails to answer once must not take the form away, and with it a secret that is being typed.
  const last = useRef<{ readonly rights: string; readonly read: ServiceSettings }>(undefined)
  if (answer.kind === 'ready') last.current = answer.value
  const failure = answer.kind === 'failed' && <FailureNote failure={answer.failure} />
  if (last.current === undefined || (failure && last.current.rights !== rights))
    return failure || <Loading />
  const { read } = last.current
  const isPartial = cells.some((cell) => cell.isPartial)
  return (
    <>
      {failure}
      {isPartial && (
        <p>
          Settings that you may not read are left out.{' '}
          <a href={keyLink()}>Show them with your key.</a>
        </p>
      )}
      {read.environments.length === 0 ? (
        !isPartial && <Empty>This service has no settings of its own.</Empty>
      ) : (
        <ProposalForm
          fixed={noTerms}
          edits={[]}
          draftName={`service ${name}`}
          table={{
            split: (edits) => splitEdits(read, edits),
            render: (fields) => <ValueTable {...{ read, fields, query }} />,
          }}
        />
      )}
    </>
  )
}

/** Each environment has its own rules, stages and rollback, and the nodes refuse a change whose paths have different readers. */
function splitEdits(
  { environments, readership }: ServiceSettings,
  edits: readonly ValueEdit[],
): readonly (readonly ValueEdit[])[] {
  const placeOf = ({ path }: ValueEdit): number =>
    environments.findIndex(({ folder }) => path.startsWith(folder))
  const sorted = edits.toSorted((a, b) => placeOf(a) - placeOf(b))
  return [
    ...groupedBy(sorted, (edit) => `${placeOf(edit)} ${readership.of(edit.path).key}`).values(),
  ]
}

function ValueTable({
  read,
  fields,
  query,
}: {
  readonly read: ServiceSettings
  readonly fields: ProposalFields
  readonly query: Query
}) {
  const { environments } = read
  const [search, setSearch] = useState('')
  const [isFiltered, setFiltered] = useState(query['only'] === 'differences')
  const [count, setCount] = useState(rowsAtOnce)
  const differing = new Set(environments.flatMap((one) => [...one.differing]))
  const edited = new Set(
    fields.draft.edits.flatMap(({ path }) =>
      environments.flatMap(({ folder }) =>
        path.startsWith(folder) ? path.slice(folder.length) : [],
      ),
    ),
  )
  const wanted = search.trim().toLowerCase()
  const found = read.names
    .filter((name) => name.toLowerCase().includes(wanted) && (!isFiltered || differing.has(name)))
    .sort()
  // No filter hides what would be proposed. A new name stays beside the field that added it.
  const known = new Set(read.names)
  const rows = [
    ...[...new Set([...found.slice(0, count), ...edited])].filter((name) => known.has(name)).sort(),
    ...[...edited].filter((name) => !known.has(name)),
  ]
  return (
    <div class="panel stack service-values">
      <div class="values-search">
        <input
          type="search"
          aria-label="Search names"
          placeholder="Search names"
          value={search}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
          onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
        />
        {environments.some(({ source }) => source !== undefined) && (
          <label class="choice">
            <input type="checkbox" checked={isFiltered} onChange={() => setFiltered(!isFiltered)} />{' '}
            Only differences <span class="count">{differing.size}</span>
          </label>
        )}
        {environments.map(
          ({ title, folder, differing: { size } }) =>
            size > 0 && (
              <a key={folder} class="button" href={linkTo(['promote'], { from: folder })}>
                Promote to {title} …
              </a>
            ),
        )}
      </div>
      {rows.length === 0 ? (
        <Empty>{known.size === 0 ? 'There are no settings yet.' : 'No setting matches.'}</Empty>
      ) : (
        <Table
          label="Values"
          rows={rows}
          keyOf={(name) => name}
          columns={[
            { title: 'Setting', of: (name) => <code>{escapeLine(name)}</code> },
            ...environments.map((environment) => ({
              title: environment.title,
              of: (name: string) => (
                <SettingCell {...{ name, environment, environments, fields }} />
              ),
            })),
          ]}
        />
      )}
      {found.length > count && (
        <p>
          <button type="button" onClick={() => setCount(count * 5)}>
            Show more of the {found.length.toLocaleString('en')} settings
          </button>
        </p>
      )}
      {!read.isWhole && (
        <p class="quiet">
          The table ends after {settingsMax.toLocaleString('en')} settings.{' '}
          <a href={linkTo(['values'], { prefix: environments.at(-1)?.folder })}>Browse them all</a>
        </p>
      )}
      <AddSetting {...{ environments, fields }} />
    </div>
  )
}
