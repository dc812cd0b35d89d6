/** The settings in which each environment of a service differs from the one that it is promoted from. */
import { flagSummaryOfJson } from '../../domain/wording/documents/index.js'
import {
  environmentText,
  escapeJson,
  escapeLine,
  uncomparedText,
} from '../../domain/wording/review/index.js'
import type { ServiceDetail, SettingDifference } from '../../domain/queries/index.js'
import { Empty } from '../parts/answered.js'
import { Panel } from '../parts/layout.js'
import { Table } from '../parts/table.js'
import { linkTo } from '../routes.js'

export function Differences({ service }: { readonly service: ServiceDetail }) {
  if (service.cells.every(({ source }) => source === undefined))
    return (
      <Empty>
        There is nothing to compare. That takes settings that you may read in two environments, such
        as staging and production.
      </Empty>
    )
  return service.cells.map(({ environment, folder, source, isPartial }) => {
    if (source === undefined) return null
    const [from, to] = [environmentText(source.environment), environmentText(environment)]
    const rows = service.differences.filter((row) => row.environment === environment)
    const title = `How ${to} differs from ${from}`
    const nameOf = ({ path, sharedPath = path }: SettingDifference) => (
      <a href={linkTo(['value'], { path: sharedPath })}>
        <code>{escapeLine(path.slice(folder.lastIndexOf('/') + 1))}</code>
      </a>
    )
    return (
      <Panel key={environment} title={title} count={source.differing} class="service-differences">
        {rows.length === 0 ? (
          <Empty>No setting differs.</Empty>
        ) : (
          <Table
            label={title}
            rows={rows}
            keyOf={({ path }) => path}
            columns={[
              { title: 'Setting', of: nameOf },
              {
                title: from,
                of: ({ path, sourceValue }) => <Side path={path} value={sourceValue} />,
              },
              { title: to, of: ({ path, value }) => <Side path={path} value={value} /> },
            ]}
          />
        )}
        <p class="quiet small">
          {source.sealed > 0 && <>{uncomparedText(source)}: the nodes cannot open secrets. </>}
          {isPartial && 'Settings that you may not read are left out. '}
          {source.differing > rows.length && `These are the first ${rows.length}. `}
        </p>
        {rows.length > 0 && folder.endsWith('/') && (
          <p class="buttons">
            <a class="button" href={linkTo(['promote'], { from: folder })}>
              Promote to {to} …
            </a>
          </p>
        )}
      </Panel>
    )
  })
}

function Side({ path, value }: { readonly path: string; readonly value: string | undefined }) {
  if (value === undefined) return <span class="quiet">not set</span>
  const flag = flagSummaryOfJson(path, value)
  return flag === undefined ? <code>{escapeJson(value)}</code> : <span>{flag}</span>
}
