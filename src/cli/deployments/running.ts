/** What the replicas of each target say they run, beside what is approved. */
import { firstFew } from '../../base/wording.js'
import type { ServiceList } from '../../domain/queries/index.js'
import { runningByTarget, type RunningAtTarget } from '../../domain/services/index.js'
import { sideBySide, table } from '../columns.js'
import { factTexts } from '../services/tones.js'
import { escapeLine, type Lines, type Style } from '../terminal-text.js'

type Running = readonly (readonly [target: string, services: readonly RunningAtTarget[]])[]

/** `under` is empty, or a target with a slash at its end. */
export function runningUnder(list: ServiceList, under: string): Running {
  return [...runningByTarget(list)].filter(([target]) => `${target}/`.startsWith(under))
}

export function runningJson(running: Running): readonly object[] {
  return running.flatMap(([target, services]) =>
    services.map(({ service, environment, artifacts }) => ({
      target,
      service,
      environment,
      artifacts,
    })),
  )
}

export function runningLines(running: Running, style: Style): Lines {
  const rows = running.flatMap(([target, services]) =>
    services.flatMap((one) => {
      const cells = [
        [escapeLine(target)],
        [escapeLine(one.service)],
        one.approved.length > 0 ? one.approved : ['-'],
        factTexts(one, style),
      ]
      return sideBySide(cells)
    }),
  )
  return rows.length > 0 && ['', table(['TARGET', 'SERVICE', 'APPROVED', 'DEPLOYED'], rows)]
}

export function unreportedNote(running: Running, targets: readonly string[]): Lines {
  const others = [...new Set(targets)].filter((one) => running.every(([target]) => target !== one))
  return others.length > 0 && `What runs is not reported for ${firstFew(others, 5, escapeLine)}.`
}
