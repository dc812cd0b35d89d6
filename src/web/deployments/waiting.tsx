/** The deployments that wait for approvals or for their time. One that cannot wait leads to its emergency copy, if a rule allows that. */
import { readPolicies } from '../../client/api/in-browser.js'
import {
  hasEmergencyRule,
  hotfixAllowance,
  noHotfixRuleText,
} from '../../domain/deployments/index.js'
import { ChangeTable, opened } from '../changes/change-table.js'
import { nodeClient } from '../node-client.js'
import { Panel } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import { useRefreshed, useValuesVersion } from '../settled.js'
import type { ListedChangeRow } from '../store.js'

export function Waiting({
  changes,
  more,
}: {
  readonly changes: readonly ListedChangeRow[]
  /** The link to all of them, if these are only the first. */
  readonly more: string | null
}) {
  const answer = useRefreshed(() => readPolicies(nodeClient), useValuesVersion())
  const governed = answer.kind === 'ready' ? answer.value : undefined
  const urgent = new Set(changes.flatMap(({ kind, paths }) => (kind === 'emergency' ? paths : [])))
  const mayHurry = ({ kind, paths }: ListedChangeRow): boolean =>
    kind === 'config' &&
    !paths.every((path) => urgent.has(path)) &&
    paths.every((path) => governed !== undefined && hasEmergencyRule(governed, path))
  return (
    <Panel title="Waiting changes" actions={more !== null && <a href={more}>See all</a>}>
      <ChangeTable
        label="Waiting changes"
        changes={changes}
        time={opened}
        marks={(change) =>
          mayHurry(change) && (
            <a
              class="deployments-hotfix"
              href={linkTo(['emergency'], { change: change.changeId, hotfix: 1 })}
            >
              Make it a hotfix …
            </a>
          )
        }
      />
      {governed !== undefined && hotfixAllowance(governed) === 'missing' && (
        <p class="quiet small">{noHotfixRuleText}</p>
      )}
    </Panel>
  )
}
