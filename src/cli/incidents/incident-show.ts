import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { shortId } from '../../base/short-id.js'
import { openEvidence } from '../../client/index.js'
import { readFailure } from '../../base/failures.js'
import { readEvidence } from '../../incidents/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { findChangeId } from '../../client/changes/index.js'
import { incidentLines, incidentPage } from './incident-report.js'
import { plainJson } from '../present/plain-json.js'

interface Options {
  readonly html?: string
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'the id of the change, or its first digits')
    .option('--html <file>', 'write the report as a self-contained HTML file')
    .option('--local', 'read from any node, without a majority; may be out of date')
    .action(async (text: string, { html, local }: Options) => {
      const session = open()
      const { output, environment, resolve } = session
      const client = await session.client()
      const changeId = await findChangeId(client, text)
      const { value: incident, revision } = await client.getIncident(changeId, {
        local: local === true,
      })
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
          throw readFailure(file, thrown)
        })
      }
      const evidence = shown.map(({ json }) => json ?? null)
      const result = { incident: plainJson(incident), evidence, revision, file: html ?? null }
      output.result(result, () =>
        html === undefined
          ? incidentLines(incident, detections, {
              style: output.style,
              nowMs: environment.wallMs(),
            })
          : [`Wrote the report of incident ${shortId(changeId)} to ${escapeLine(html)}`],
      )
    })
}
