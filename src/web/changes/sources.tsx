/** The changes whose values a promotion takes, and how those have stood. */
import { stoodSentences } from '../../domain/promotions/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Fold } from '../parts/layout.js'
import { shortTimeText, Replicas } from '../parts/replicas.js'
import { TitleLink } from '../parts/user-text.js'

/** The page asks again and again for the replicas of each. */
const withReplicasMax = 5

export function Sources({ change: { sources = [] } }: { readonly change: ChangeView }) {
  const [first] = sources
  if (first === undefined) return null
  const stood = (source: typeof first): string => stoodSentences(source, shortTimeText).join(' ')
  return (
    <Fold
      title="Promoted from"
      class="change-source"
      gist={sources.length === 1 ? stood(first) : `${sources.length} changes`}
      isOpen={sources.some(({ record }) => record?.units === 'unwell')}
    >
      {sources.map((source, at) => (
        <div key={source.changeId} class="change-source-item">
          <p>
            <TitleLink of={source} />
          </p>
          <p>{stood(source)}</p>
          {at < withReplicasMax && <Replicas changeId={source.changeId} title="Its replicas now" />}
        </div>
      ))}
    </Fold>
  )
}
