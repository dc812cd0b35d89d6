/** The sentences about a change to a document under `/sys/`. Users' text is shown under them, as a value. */
import { escapeLine, type Sentence } from '../../domain/wording/index.js'
import { compareValues } from '../../domain/differences/index.js'
import { repeats } from '../../domain/review/index.js'
import type { Finding } from '../../domain/risk/index.js'
import { Advice } from './advice.js'
import { Line, Unbroken } from './diff-line.js'

/** A finding that repeats a sentence is shown as its severity, and its advice once for each rule. */
export function Sentences({
  sentences,
  findings = [],
}: {
  readonly sentences: readonly Sentence[]
  readonly findings?: readonly Finding[]
}) {
  const found = sentences.map((sentence) => findings.find((one) => repeats(one, sentence)))
  return (
    <ul class="sentences">
      {sentences.map(({ text, weakens, before, after }, at) => {
        const finding = found[at]
        const isAdvised = found.findLastIndex((one) => one?.ruleId === finding?.ruleId) === at
        return (
          <li
            key={at}
            class={weakens === undefined ? undefined : `weakens ${finding?.severity ?? ''}`}
          >
            <p>
              {weakens !== undefined && (
                <strong>Less protection{finding && `, ${finding.severity} risk`} </strong>
              )}
              <Unbroken text={text} />
            </p>
            {(before !== undefined || after !== undefined) && <Values {...{ before, after }} />}
            {finding !== undefined && isAdvised && (
              <p class="quiet" title={finding.ruleId}>
                <Advice of={escapeLine(finding.advice)} />
              </p>
            )}
          </li>
        )
      })}
    </ul>
  )
}

function Values({ before, after }: Record<'before' | 'after', Sentence['before']>) {
  const lines = compareValues(before, after).rows.flatMap((row) =>
    'leftOut' in row ? row.lines : row,
  )
  return (
    <div class="diff-lines">
      {lines.map((line, at) => (
        <Line key={at} {...line} />
      ))}
    </div>
  )
}
