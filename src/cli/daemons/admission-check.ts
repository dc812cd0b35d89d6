import type { Command } from 'commander'
import { lengthInWords } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { OpenSession } from '../command-module.js'
import { readDocument } from '../../formats/index.js'
import { escapeLine } from '../terminal-text.js'

const whenStale = {
  static: 'it keeps admitting what it knows as approved',
  closed: 'it denies every new image that has no exception',
  open: 'it admits every digest that it does not know as revoked',
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '<file>',
      'an admission policy in YAML or JSON (docs/kubernetes-admission.md#the-policy)',
    )
    .action(async (file: string) => {
      const { output, environment, resolve } = open()
      const { readPolicy, momentText } = await import('../../daemons/admission/index.js')
      const { policy, faults } = readPolicy(await readDocument(resolve(file)))
      if (policy === null || faults.length > 0) {
        throw new CountersignError('SCHEMA_INVALID', `${file}: ${faults.join('; ')}.`, {
          details: {
            findings: faults,
            next: 'Correct the file. docs/kubernetes-admission.md#the-policy lists its fields.',
          },
        })
      }
      const { targets, exceptions, kinds, staleAfterMs, fail } = policy
      const counts = { namespaces: targets.size, exceptions: exceptions.length, kinds: kinds.size }
      const warnings = exceptions.flatMap(({ untilMs, images }, at) => {
        if (untilMs <= environment.wallMs()) {
          return [`exceptions[${at}] expired at ${momentText(untilMs)}.`]
        }
        const isBoundless = untilMs === Infinity && images.includes('*')
        return isBoundless ? [`exceptions[${at}] admits every image, and has no \`until\`.`] : []
      })
      if (fail === 'open') {
        warnings.push('With `fail: open`, anybody who can cut the webhook off can deploy alone.')
      }
      output.result({ file, ...counts, staleAfterMs, fail, warnings }, () => [
        `admission policy ${escapeLine(file)}: valid`,
        `  ${Object.entries(counts)
          .map(([what, count]) => `${what}: ${count}`)
          .join(', ')}`,
        `  when the webhook's copy is older than ${lengthInWords(staleAfterMs)}, ${whenStale[fail]}`,
      ])
      for (const line of warnings) output.warn(line)
    })
}
