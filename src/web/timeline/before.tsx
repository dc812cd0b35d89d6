/** What changed before a chosen moment, however long before, each with its rollback. */
import { useEffect, useRef } from 'preact/hooks'
import type { TimelineAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { Answered, Empty } from '../parts/answered.js'
import { duration, Time } from '../parts/time.js'
import { EntryList, eventEntry } from './entries.js'

const shownMax = 5

export function Before({
  at,
  version,
  close,
}: {
  readonly at: number
  readonly version: string
  readonly close: () => void
}) {
  const route = `/timeline?only=events&from=0&to=${at}&limit=${shownMax}`
  const answer = useAnswer<TimelineAnswer>(route, version)
  const box = useRef<HTMLDivElement>(null)
  useEffect(() => {
    box.current?.querySelector('h3')?.focus({ preventScroll: true })
  }, [at])
  useEffect(() => {
    box.current?.scrollIntoView({ block: 'nearest' })
  }, [at, answer.kind])
  return (
    <div class="timeline-before" ref={box}>
      <header>
        <h3 tabIndex={-1}>
          What changed before <Time ms={at} />
        </h3>
        <button type="button" onClick={close}>
          Close
        </button>
      </header>
      <Answered answer={answer}>
        {({ events, differences, isComplete }) =>
          events.length === 0 ? (
            <Empty>
              {isComplete
                ? 'No change that you can read took effect before then.'
                : 'You cannot read the changes that took effect just before then.'}
            </Empty>
          ) : (
            <EntryList
              label="Changes before"
              entries={events.map((event) => eventEntry(event, differences[event.changeId]))}
              note={(entry) => (entry.at === at ? '' : `${duration(at - entry.at)} before`)}
            />
          )
        }
      </Answered>
    </div>
  )
}
