import { Panel } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { duration, Time } from '../parts/time.js'
import type { HttpStatusView } from '../store.js'

/** The figures to compare between the pages of two nodes. */
export function LogPanel({ status }: { readonly status: HttpStatusView }) {
  const { indexes, audit, term, logTimeMs, stateDigest, cluster } = status
  const certified = audit?.certified ?? null
  const age = certified?.ageMs == null ? '' : `, ${duration(certified.ageMs)} ago`
  return (
    <Panel title="Log">
      <Facts
        label="Log"
        rows={[
          ['Term', term],
          ['Commit index', indexes.commit],
          [
            'State hash',
            <>
              <code title={stateDigest}>{stateDigest.slice(0, 12)}</code>{' '}
              <span class="quiet">at index {indexes.applied}</span>
            </>,
          ],
          [
            'Certified',
            certified === null
              ? 'nothing yet'
              : `${certified.size} of ${audit?.size ?? 0} events${age}`,
          ],
          ['Log time', <Time ms={logTimeMs} />],
          ['Feature level', cluster.featureLevel],
        ]}
      />
    </Panel>
  )
}
