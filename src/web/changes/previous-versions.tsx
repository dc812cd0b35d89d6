import { previousVersions, type VersionSource } from '../../client/in-browser.js'
import type { ChangesView } from '../../server/admin/index.js'
import { fetchJson } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Panel } from '../parts/layout.js'
import { Source } from '../parts/release-diff.js'
import { nodeValues, routeWith, useSettled, valueIn } from '../values/node-values.js'
import type { OpenedChange } from './open-answer.js'

const source: VersionSource = {
  history: nodeValues.history,
  async listChanges({ prefix, limit, states }) {
    const route = routeWith('/changes', { prefix, limit, state: states?.join().toLowerCase() })
    return { value: valueIn(await fetchJson<ChangesView>(route)).changes }
  },
}

export function PreviousVersions({ shown: { change, opened } }: { readonly shown: OpenedChange }) {
  const answer = useSettled(
    () => previousVersions(source, change, opened.body),
    [opened.contentDigest, change.state, useSigner()?.keyId].join(),
  )
  if (answer.kind !== 'ready' || answer.value.length === 0) return null
  return (
    <Panel title="Previous version">
      {answer.value.map(({ text, source: facts }, at) => (
        <div key={at} class="diff-document">
          <p>{text}</p>
          {facts.length > 0 && <Source facts={facts} />}
        </div>
      ))}
    </Panel>
  )
}
