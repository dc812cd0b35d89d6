/** Reads the details of the current job from the CI system's variables. They are not verified. */
import { withoutCredentials } from '../../base/address.js'
import type { DeploymentSource } from '../../domain/deployments/index.js'
import type { CliEnvironment } from '../environment.js'

export interface CiRun {
  /** The same for every attempt of a job. */
  readonly source: DeploymentSource
  /** Who started the job, and its URL. This differs between attempts, so it goes only into the reason. */
  readonly started?: string
  /** The accounts that started the job or ran it again, such as `github:Bob`. */
  readonly accounts: readonly string[]
}

export function ciRunOf(variables: CliEnvironment['variables']): CiRun {
  const read = (name: string): string | undefined =>
    variables[name] === '' ? undefined : variables[name]
  const accountsIn = (system: string, ...names: readonly string[]): string[] =>
    names.flatMap((name) => read(name) ?? []).map((login) => `${system}:${login}`)
  if (read('GITHUB_ACTIONS') !== undefined) {
    const repository = joined(read('GITHUB_SERVER_URL'), read('GITHUB_REPOSITORY'))
    // Gitea sets GitHub's variables. A run's address there has its number or its id, depending on the version.
    const isGitea = read('GITEA_ACTIONS') !== undefined
    const system = isGitea
      ? `Gitea Actions, run ${read('GITHUB_RUN_NUMBER') ?? '?'}`
      : 'GitHub Actions'
    return runOf(system, {
      repository,
      commit: read('GITHUB_SHA'),
      by: read('GITHUB_ACTOR'),
      url: isGitea
        ? joined(repository, 'actions')
        : joined(repository, 'actions', 'runs', read('GITHUB_RUN_ID')),
      accounts: accountsIn('github', 'GITHUB_ACTOR', 'GITHUB_TRIGGERING_ACTOR'),
    })
  }
  if (read('GITLAB_CI') !== undefined) {
    return runOf('GitLab CI', {
      repository: read('CI_PROJECT_URL'),
      commit: read('CI_COMMIT_SHA'),
      by: read('GITLAB_USER_LOGIN'),
      url: read('CI_JOB_URL'),
      accounts: accountsIn('gitlab', 'GITLAB_USER_LOGIN'),
    })
  }
  if (read('JENKINS_URL') !== undefined) {
    return runOf('Jenkins', {
      repository: read('GIT_URL'),
      commit: read('GIT_COMMIT'),
      by: read('BUILD_USER_ID'),
      url: read('BUILD_URL'),
      accounts: accountsIn('jenkins', 'BUILD_USER_ID'),
    })
  }
  return { source: {}, accounts: [] }
}

type Facts = Readonly<Record<'repository' | 'commit' | 'by' | 'url', string | undefined>> &
  Pick<CiRun, 'accounts'>

function runOf(system: string, { repository, commit, by, url, accounts }: Facts): CiRun {
  const who = by === undefined ? '' : ` by ${by}`
  const where = url === undefined ? '.' : `: ${withoutCredentials(url)}`
  return {
    source: {
      ...(repository !== undefined && { repository: withoutCredentials(repository) }),
      ...(commit !== undefined && { commit }),
    },
    started: `Started${who} in ${system}${where}`,
    accounts,
  }
}

function joined(...parts: readonly (string | undefined)[]): string | undefined {
  return parts.includes(undefined) ? undefined : parts.join('/')
}
