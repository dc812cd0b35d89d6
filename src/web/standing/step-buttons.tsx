/** The steps of a flag in a standing approval: its current value, and a button for each share. */
import { withShare, type FlagSteps } from '../../core/approval/index.js'
import { readFlagAt } from '../../client/api/in-browser.js'
import type { EntryView } from '../../domain/queries/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { nodeClient } from '../node-client.js'
import { Answered } from '../parts/answered.js'
import { useRefreshed } from '../settled.js'
import { Current, type ChosenValue } from './choice.js'

interface StepProps {
  readonly steps: FlagSteps
  readonly entry: EntryView | undefined
  /** How long a use lasts, if it ends by itself. */
  readonly lasts: string | undefined
  /** Undefined for a person who cannot use the approval. */
  readonly choose: ((values: readonly ChosenValue[]) => void) | undefined
}

export function StepButtons({ steps, entry, lasts, choose }: StepProps) {
  const { path, variant, percents } = steps
  const flag = useRefreshed(
    () => readFlagAt(nodeClient, path),
    `${path} ${entry?.modRevision ?? 0}`,
  )
  return (
    <div class="standing-choice" role="group" aria-label={`Steps of ${path}`}>
      <Current path={path} entry={entry} />
      {choose !== undefined && (
        <Answered answer={flag}>
          {(stored) => (
            <p class="buttons">
              {percents.map((percent) => {
                // A flag that was read before the last write would make a step with its earlier rules.
                const isFresh =
                  stored?.path === path && stored.modRevision === (entry?.modRevision ?? 0)
                const value = isFresh ? withShare(stored.value, variant, percent) : undefined
                // A value that only some replicas have can still be set for all.
                const isOffered =
                  value !== undefined &&
                  (entry?.rollout !== undefined ||
                    !isSameWritten(entry?.content, { kind: 'value', value }))
                return (
                  <button
                    key={percent}
                    type="button"
                    class="first"
                    disabled={!isOffered}
                    onClick={() => isOffered && choose([{ path, value }])}
                  >
                    Set to {percent} %{lasts !== undefined && ` for ${lasts}`}
                  </button>
                )
              })}
            </p>
          )}
        </Answered>
      )}
    </div>
  )
}
