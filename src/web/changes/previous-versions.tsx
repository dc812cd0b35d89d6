import { previousVersions } from '../../client/api/in-browser.js'
import { useSigner } from '../keys/signer.js'
import { Panel } from '../parts/layout.js'
import { Source } from '../parts/release-diff.js'
import { nodeClient } from '../node-client.js'
import { useSettled } from '../settled.js'
import type { OpenedChange } from './open-answer.js'

export type PreviousVersionList = Awaited<ReturnType<typeof previousVersions>>

export function readVersions({ change, opened }: OpenedChange): Promise<PreviousVersionList> {
  return previousVersions(nodeClient, change, opened.body)
}

export function PreviousVersions({ shown }: { readonly shown: OpenedChange }) {
  const { change, opened } = shown
  const answer = useSettled(
    () => readVersions(shown),
    [opened.contentDigest, change.state, useSigner()?.keyId].join(),
  )
  if (answer.kind !== 'ready' || answer.value.length === 0) return null
  return (
    <Panel title="Previous version">
      <VersionList versions={answer.value} />
    </Panel>
  )
}

export function VersionList({ versions }: { readonly versions: PreviousVersionList }) {
  return versions.map(({ text, source: facts }, at) => (
    <div key={at} class="diff-document">
      <p>{text}</p>
      {facts.length > 0 && <Source facts={facts} />}
    </div>
  ))
}
