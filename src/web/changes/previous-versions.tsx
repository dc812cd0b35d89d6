import { previousVersions } from '../../client/in-browser.js'
import { useSigner } from '../keys/signer.js'
import { Panel } from '../parts/layout.js'
import { Source } from '../parts/release-diff.js'
import { listChanges, nodeValues, useSettled } from '../values/node-values.js'
import type { OpenedChange } from './open-answer.js'

export function PreviousVersions({ shown: { change, opened } }: { readonly shown: OpenedChange }) {
  const answer = useSettled(
    () => previousVersions({ ...nodeValues, listChanges }, change, opened.body),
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
