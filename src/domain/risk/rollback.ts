import { readServices } from './impact/services.js'
import type { Finding, Subject } from './subject.js'

/** Reports the paths that a rollback would not restore. */
export function findOneWayPaths(
  subject: Pick<Subject, 'edits' | 'configuration'>,
): readonly Finding[] {
  const services = readServices(subject.configuration)
  const staying = subject.edits.filter(({ path }) => services.isOneWay(path))
  return staying.map(({ path }): Finding => ({
    ruleId: 'way-back.one-way',
    severity: 'medium',
    path,
    message: 'a service lists this path in `oneWay`, so a rollback will not restore it',
    advice:
      'Test it in another environment first. Put values that may need a rollback into a separate change.',
  }))
}
