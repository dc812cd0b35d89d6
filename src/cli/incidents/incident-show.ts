import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { shortId } from '../../base/short-id.js'
import { openEvidence } from '../../client/api/index.js'
import { ignoreFailure, outputFailure } from '../../base/failures.js'
import { readEvidence } from '../../domain/incidents/index.js'
import { recoveryWaitOption, waitFor, type WaitOptions } from '../changes/wait.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { keepsRunningText } from '../../domain/deployments/words/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { adoptionIfKnown, findChangeId, relatedIfKnown } from '../../client/changes/index.js'
import { incidentLines, incidentPage } from './incident-report.js'
import { relatedChangeLines } from '../present/related.js'
import { plainJson } from '../present/plain-json.js'

interface Options extends WaitOptions {
  readonly html?: string
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'the id of the change, or its first digits')
    .option('--html <file>', 'write the report as a self-contained HTML file')
    .option('--local', 'read from any node, without a majority; may be out of date')
    .option(...recoveryWaitOption)
    .action(async (text: string, { html, local, wait }: Options) => {
      const session = open()
      const { output, environment, resolve } = session
      const client = await session.client()
      const read = { local: local === true }
      const changeId = await findChangeId(client, text, read)
      if (wait !== undefined) await waitFor(session, [{ changeId, of: 'rollback' }], wait)
      const { value, revision } = await client.getIncident(changeId, read)
      const found = await adoptionIfKnown(client, changeId, read)
      const isShown =
        found !== undefined &&
        (found.units > 0 || found.nextSteps !== undefined || value.awaitsRecovery === true)
      const replicas = isShown ? { adoption: found } : {}
      // The report stands without the paths, so an error of the cluster does not end it.
      const undone =
        value.state === 'rolled-back'
          ? await client.getChange(changeId, read).catch(ignoreFailure)
          : undefined
      const paths = undone?.value.paths ?? []
      const running = definedFields({ keepsRunning: keepsRunningText(paths, found) })
      const incident = { ...value, ...replicas, ...running }
      const shown = incident.detections.map((detection) => ({
        detection,
        json: openEvidence(detection),
      }))
      const detections = shown.map(({ detection, json }) => ({
        detection,
        evidence: readEvidence(json),
      }))
      if (html !== undefined) {
        const file = resolve(html)
        await writeFile(file, incidentPage(incident, detections)).catch((thrown: unknown) => {
          throw outputFailure(file, thrown)
        })
      }
      const evidence = shown.map(({ json }) => json ?? null)
      const related = await relatedIfKnown(client, { changeId, ...read })
      const sheet = { style: output.style, nowMs: environment.wallMs() }
      const result = {
        incident: plainJson(value),
        ...replicas,
        evidence,
        ...(related.length > 0 && { related }),
        revision,
        file: html ?? null,
      }
      output.result(result, () =>
        html === undefined
          ? [...incidentLines(incident, detections, sheet), ...relatedChangeLines(related, sheet)]
          : [`Wrote the report of incident ${shortId(changeId)} to ${escapeLine(html)}`],
      )
    })
}
