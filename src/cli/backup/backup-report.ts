/** Tells the nodes how a backup went, so that the verdict knows its age. */
import { CountersignError } from '../../base/errors.js'
import { composeReadTokenAsync } from '../../client/api/index.js'
import { backupAudienceOf, type BackupReport } from '../../wire/index.js'
import { askEach } from '../nodes/ask-every-node.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/** Returns the number of nodes that have recorded it. A backup is as good without that, so a failure only warns. */
export async function reportBackup(session: Session, report: BackupReport): Promise<number> {
  try {
    const { readAs } = await session.readAs()
    if (readAs === undefined) return 0
    const token = await composeReadTokenAsync({ ...readAs, audience: backupAudienceOf(report) })
    const client = await session.client({ proven: false, anonymous: true })
    // A job can wait for a slow node, and a person should not have to.
    const deadlineMs = report.outcome === 'copied' ? session.eachNodeMs : session.timeoutMs()
    const answers = await askEach(client, (address) =>
      client.reportBackup(address, { ...report, token }, { deadlineMs }),
    )
    const errors = answers.flatMap(({ error }) => error ?? [])
    const error = errors.find(({ code }) => code !== 'UNREACHABLE') ?? errors[0]
    if (error !== undefined && errors.length === answers.length) throw error
    return answers.length - errors.length
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    session.output.warn(
      `no node has recorded this run, so \`status\` does not show it. ${escapeLine(thrown.message)}`,
    )
    return 0
  }
}
