/** Says which commits lie between two versions, with a link. Nothing proves that a version was built from its commit. */
import type { DeploymentSource } from '../index.js'
import { escapeLine, type Fact } from '../../wording/index.js'

export interface SourceFact extends Fact {
  /** An `https` address. It is always shown as it is, so that its host can be read. */
  readonly link?: string
}

/** Shows every field of `is`, and those of `was` that differ. */
export function sourceFacts(
  was: DeploymentSource = {},
  is: DeploymentSource = {},
): readonly SourceFact[] {
  const facts = (['repository', 'commit'] as const).flatMap((name): SourceFact[] => {
    const before = was[name]
    const after = is[name]
    if (before === undefined && after === undefined) return []
    const shown = before === undefined || before === after ? [after] : [before, after]
    return [{ name, text: shown.map(wordOf).join(' -> ') }]
  })
  const link = linkOf(was, is)
  if (link === undefined) return facts
  return [...facts, { name: link.includes('/compare/') ? 'commits' : 'link', text: link, link }]
}

/** Other texts are quoted, so that none can pose as an arrow or as a missing value. */
function wordOf(text: string | undefined): string {
  if (text === undefined) return '(none)'
  return /^[\w.:/@~+-]+$/.test(text) ? text : escapeLine(JSON.stringify(text))
}

/** A host and plain path segments: no user, query, fragment, escape or `..`. */
const safeRepository = /^https:\/\/([a-z0-9][a-z0-9.-]*)(:\d{1,5})?(\/[\w~-][\w.~-]*)+$/
const commitForm = /^[0-9a-f]{7,64}$/

/** GitHub and Gitea share these routes, and GitLab has them under `/-/`. */
function linkOf(was: DeploymentSource, is: DeploymentSource): string | undefined {
  const { commit = '' } = is
  const repository = pageOf(is)
  const [, host] = safeRepository.exec(repository) ?? []
  if (host === undefined || !commitForm.test(commit)) return undefined
  const base = host.includes('gitlab') ? `${repository}/-` : repository
  const from = pageOf(was) === repository ? (was.commit ?? '') : ''
  return commitForm.test(from) && from !== commit
    ? `${base}/compare/${from}...${commit}`
    : `${base}/commit/${commit}`
}

function pageOf({ repository = '' }: DeploymentSource): string {
  return repository.replace(/(\.git)?\/?$/, '')
}
