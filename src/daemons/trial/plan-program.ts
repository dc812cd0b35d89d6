/** The trial of a file agent's plan. The files lie at their live paths, so that they can include each other as usual. */
import path from 'node:path'
import {
  contentOf,
  emptyRefusal,
  isEmptyByMistake,
  readingOf,
  renderFiles,
  stampKeyFileOf,
  type AgentPlan,
  type TrialPlan,
} from '../file-agent/index.js'
import {
  programIdOf,
  trialMemoryBytes,
  trialStartMs,
  type TriedFile,
  type TriedProgram,
} from './program.js'
import { inheritedStandIns } from './stand-ins/index.js'
import { triedToken } from './tried-port.js'

export function programOfPlan(
  plan: AgentPlan,
  trial: TrialPlan,
  inherited: Readonly<NodeJS.ProcessEnv>,
): TriedProgram {
  const { service, files, serve, check, health, prefix, memory, startMs = trialStartMs } = plan
  const { start, requests, folder, planFolder } = trial
  const targets = files.map(({ to }) => to)
  const sockets = serve && 'path' in serve.address ? [serve.address.path] : []
  const own = [...targets, ...sockets, ...(serve ? [serve.tokenFile] : [])]
  return {
    service,
    id: programIdOf('files', prefix, targets),
    reading: readingOf(plan),
    render: (opened) => {
      const rendered = renderFiles(plan, opened).map((file): TriedFile => {
        if (isEmptyByMistake(file)) throw emptyRefusal(path.basename(file.to))
        return {
          path: file.to,
          content: contentOf(file),
          mode: file.mode ?? (file.hasSecret ? 0o600 : 0o644),
          places: () => file.template.locateLines?.(opened.values) ?? [],
        }
      })
      const variables = inheritedStandIns(inherited)
      if (serve === undefined) return { variables, files: rendered }
      const { address, prefixes, template, tokenFile } = serve
      template.render(opened.values, undefined, opened.secrets, '')
      const token = {
        path: tokenFile,
        content: Buffer.from(triedToken),
        mode: 0o600,
        places: () => [],
      }
      return { variables, files: [...rendered, token], port: { address, prefixes, opened } }
    },
    validator: check && { ...check, folder },
    start: start && { ...start, folder, timeoutMs: startMs },
    mayDetach: true,
    health,
    requests,
    view: {
      folders: [...new Set([...own.map((to) => path.dirname(to)), planFolder])],
      hidden: [
        ...own,
        memory,
        stampKeyFileOf(memory),
        ...(plan.identityFile === undefined ? [] : [plan.identityFile]),
      ],
      copies: [
        ...(check?.copies ?? []).map((from) => ({
          from,
          to: path.join(folder, path.basename(from)),
        })),
        ...trial.copies.map((from) => ({ from, to: from })),
      ],
    },
    memoryBytes: trial.memoryBytes ?? trialMemoryBytes,
  }
}
