import type { Command } from 'commander'
import { shortId } from '../../base/short-id.js'
import type { OpenSession } from '../command-module.js'
import { cut, table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { incidentStateText } from './incident-report.js'
import { countOption } from '../shared-options.js'
import { plainJson } from '../present/plain-json.js'
import { distanceText } from '../../base/time-text.js'
import { endedByText, recoveryTimeText, tookText } from '../../domain/incidents/words/index.js'

interface Options {
  readonly limit: number
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .option('--limit <count>', 'the maximum number of incidents, newest first', countOption, 50)
    .option('--local', 'read from any node, without a majority; may be out of date')
    .action(async ({ limit, local }: Options) => {
      const { output, client, environment } = open()
      const { value, revision } = await (
        await client()
      ).listIncidents({ limit, local: local === true })
      const recoveries = value.map((incident) => recoveryTimeText(incident) ?? '-')
      // Only clusters whose replicas report get these columns.
      const ifUsed = (cell = ''): string[] => (recoveries.some((one) => one !== '-') ? [cell] : [])
      output.result({ incidents: plainJson(value), revision }, () =>
        table(
          [
            'CHANGE',
            'STATE',
            'METRIC',
            'DETECTED',
            'TO DETECT',
            'TO RESTORE',
            ...ifUsed('TO RECOVER'),
            ...ifUsed('ENDED BY'),
            'TITLE',
          ],
          value.map((incident, at) => [
            shortId(incident.changeId),
            incidentStateText(incident, output.style),
            escapeLine(incident.trigger ?? '-'),
            distanceText(incident.detectedAt, Math.max(environment.wallMs(), incident.detectedAt)),
            tookText(incident.timeToDetectMs),
            tookText(incident.timeToRestoreMs),
            ...ifUsed(recoveries[at]),
            ...ifUsed(endedByText(incident) ?? '-'),
            environment.stdout.isTerminal
              ? cut(
                  escapeLine(incident.title),
                  Math.max(20, output.columns - 74 - 32 * ifUsed().length),
                )
              : escapeLine(incident.title),
          ]),
        ),
      )
      if (value.length === 0) output.note('No incidents: no change was blamed or rolled back.')
    })
}
