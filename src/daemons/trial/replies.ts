/** Compares the answers to the team's requests. */
import type { ReportedFinding } from '../../domain/checks/index.js'
import { withoutTimes } from './messages.js'
import type { TrialReply } from './observation.js'

export interface ReplyDifference extends ReportedFinding {
  readonly reply: TrialReply
}

/** `active` has the replies of each run with the active values. What differs among those is no effect of the change. */
export function compareReplies(
  proposed: readonly TrialReply[],
  active: readonly (readonly TrialReply[])[],
  linesOf: (text: string) => readonly string[],
): readonly ReplyDifference[] {
  const bodyOf = ({ body }: TrialReply): string => withoutTimes(linesOf(body).join(' ')).trim()
  return proposed.flatMap((reply, at): readonly ReplyDifference[] => {
    const [usual, ...others] = active.flatMap((replies) => replies[at] ?? [])
    if (usual === undefined || others.some(({ status }) => status !== usual.status)) return []
    const { request, status, severity } = reply
    const now = bodyOf(reply)
    const before = bodyOf(usual)
    if (status !== usual.status) {
      const quote =
        now === '' || now === before || now.startsWith('<') ? '' : `: ${excerpt(now, 0)}`
      const message = `${request} ${status}${quote}. With the active values it ${usual.status}.`
      const level =
        severity > usual.severity ? 'error' : severity < usual.severity ? 'note' : 'warning'
      return [{ level, message, reply }]
    }
    // An error page that both get comes from the missing network, and no user sees it.
    if (severity === 2 || now === before || others.some((other) => bodyOf(other) !== before))
      return []
    let same = 0
    while (now[same] === before[same]) same += 1
    const message = `${request} gives ${excerpt(now, same)}, and with the active values ${excerpt(before, same)}.`
    return [{ level: 'warning', message, reply }]
  })
}

function excerpt(text: string, at: number): string {
  const from = Math.max(0, at - 30)
  const to = at + 80
  const part = Buffer.from(text.slice(from, to)).toString()
  return `"${from > 0 ? '...' : ''}${part}${to < text.length ? '...' : ''}"`
}
