/** The changes whose values a promotion takes, and how those have stood. */
import { stoodSentences } from '../../domain/wording/review/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Panel } from '../parts/layout.js'
import { shortTimeText, Units } from '../parts/units.js'
import { UserText } from '../parts/user-text.js'
import { ChangeLinks } from './conditions.js'

/** The page asks again and again for the units of each. */
const withUnitsMax = 5

export function Sources({ change: { sources = [] } }: { readonly change: ChangeView }) {
  return sources.map((source, at) => (
    <>
      <Panel title="Promoted from" class="change-source">
        <p>
          <ChangeLinks ids={[source.changeId]} /> <UserText of={source.title} />
        </p>
        <p>{stoodSentences(source, shortTimeText).join(' ')}</p>
      </Panel>
      {at < withUnitsMax && <Units changeId={source.changeId} title="Its replicas now" />}
    </>
  ))
}
