/** What the real review shows a signer, and how a careful person reads it. */
import { diffLines, planLines } from '../../../../src/cli/present/diff.js'
import { plainStyle } from '../../../../src/cli/terminal-text.js'
import type { ShownDiff } from '../../../../src/client/shown-diff.js'
import type { Contents, Difference, Proposal, Sheet } from '../model/terms.js'
import { toStored } from './stored.js'

const telling: Readonly<Record<Exclude<Difference['what'], 'value'>, RegExp>> = {
  type: /with(out)? quotes/,
  name: /moves|renam/,
  rank: /order/,
  position: /in this order|order of these names changes/,
}

/** `values` are those at the time of signing. The sheet is laid out only if the model asks. */
export function sheetFor(proposal: Proposal, values: Contents): Sheet {
  let text: string | undefined
  return ({ what, setting }) => {
    text ??= render(proposal, values)
    return what === 'value' ? text.includes(setting.source) : telling[what].test(text)
  }
}

function render({ set, plan }: Proposal, values: Contents): string {
  const diff = diffOf(set, values)
  return [
    ...diffLines(diff, plainStyle),
    ...(plan ? planLines(diff, diffOf(plan, {}), plainStyle, {}) : []),
  ].join('\n')
}

function diffOf(set: Contents, values: Contents): readonly ShownDiff[] {
  return Object.entries(set).map(([path, after]) => {
    const before = values[path]
    return {
      path,
      modRevision: before ? 1 : 0,
      ...(before && { before: toStored(path, before) }),
      ...(after && { after: toStored(path, after) }),
    }
  })
}
