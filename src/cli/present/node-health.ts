import {
  isFullyHealthy,
  isProgressKnown,
  roleWord,
  type ClusterVerdict,
} from '../../domain/cluster-health/index.js'
import type { PeerStatusView, StatusView } from '../../client/api/index.js'
import { escapeLine, type Style } from '../terminal-text.js'

/** The summary stands for the text of the first reason, or of a note that it quotes. */
export function verdictLines(verdict: ClusterVerdict, style: Style): string[] {
  const { state, summary, reasons, notes = [] } = verdict
  const noted = notes.flatMap(({ text, detail }, at) => [
    ...(at === 0 && state === 'healthy' && summary.includes(text.slice(1))
      ? []
      : [`Note: ${escapeLine(text)}`]),
    `  ${escapeLine(detail)}`,
  ])
  if (state === 'healthy')
    return [(isFullyHealthy(verdict) ? style.green : style.yellow)(escapeLine(summary)), ...noted]
  const colour = state === 'degraded' ? style.yellow : style.red
  return reasons
    .flatMap(({ text, detail }, at) => [
      colour(escapeLine(at === 0 ? `${state.toUpperCase()}: ${summary}` : text)),
      `  ${escapeLine(detail)}`,
    ])
    .concat(noted)
}

export function promotionText(peer: PeerStatusView): string | null {
  switch (peer.waitsFor) {
    case 'silent':
      return 'it does not answer the leader'
    case 'round':
      return 'it is catching up for the first time'
    case 'slow':
      return `its last catch-up round took ${peer.lastRoundMs} ms (must be under ${peer.roundMsMax} ms)`
    case 'others':
      return 'it is up to date, but another learner is not'
    case 'majority':
      return 'it is up to date, but too few of the new voters answer'
    case null:
      return null
  }
}

export function roleText(
  { role, removed }: Pick<StatusView, 'role' | 'removed'>,
  style: Style,
): string {
  if (removed) return style.yellow('removed')
  return role === 'leader' ? style.bold(style.green(role)) : escapeLine(roleWord(role))
}

export function lagText({ lag, matchIndex, connected }: PeerStatusView): string {
  return isProgressKnown(matchIndex, connected) ? String(lag) : '?'
}
