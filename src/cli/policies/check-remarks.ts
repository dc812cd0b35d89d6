/** Remarks on the checks and trials that a policy requires. */
import {
  canSignChecks,
  globsOverlap,
  parsedGlobs,
  serviceScopeOf,
  trialName,
  type Governed,
  type Person,
  type PolicyDocument,
  type Rule,
} from '../../core/approval/index.js'
import type { PolicyRemark } from './rollout-remarks.js'

export function checkRemarks(governed: Governed, policy: PolicyDocument): PolicyRemark[] {
  return policy.rules.flatMap((rule) =>
    (rule.checks ?? []).flatMap(({ name, by }) => {
      const scoped = by
        .flatMap((id) => governed.person(id) ?? [])
        .filter((one) => serviceScopeOf(one) !== undefined)
      const trying = name === trialName ? scoped : []
      const runners = by.filter((id) => !trying.some((service) => service.id === id))
      const unable = runners.filter((id) => !canSignChecks(governed, id))
      const effect = unable.length === runners.length ? `, so no change can pass ${name}` : ''
      const messages = [
        ...unable.map(
          (id) => `${id} is not active or has no active key with the use \`check\`${effect}`,
        ),
        ...scoped.flatMap((service) =>
          name === trialName
            ? (findTrialProblem(governed, rule, service) ?? [])
            : `the trials of ${service.id} count only for a check named ${trialName}, not ${name}`,
        ),
      ]
      return messages.map((message) => ({ rule: rule.id, field: 'checks', message }))
    }),
  )
}

function findTrialProblem(
  governed: Governed,
  { paths }: Rule,
  { id, status, scope = [] }: Person,
): string | undefined {
  const isCovered = parsedGlobs(paths).some((path) =>
    parsedGlobs(scope).some((folder) => globsOverlap(path, folder)),
  )
  if (!isCovered)
    return `the rule has no path in the scope of ${id}, so it does not guard what ${id} reads`
  if (canSignChecks(governed, id)) return undefined
  const effect = 'so no change in its scope can pass'
  return status === 'active'
    ? `${id} has no trial key, ${effect}: run \`countersign invite ${id} --uses check\``
    : `${id} is ${status}, ${effect}: take it out of \`by\``
}
