/** Finds the forge, the repository and the token in the variables of a pipeline's job. */
import { withoutCredentials } from '../../../base/address.js'
import { usage } from '../../../base/failures.js'
import { ForgeApi, type ApiAccess } from './api.js'
import type { Forge } from './forge.js'
import { actionsForge } from './github.js'
import { gitLabForge } from './gitlab.js'

const tokens = {
  GitHub: {
    names: ['GITHUB_TOKEN'],
    rights:
      'Give the job GITHUB_TOKEN with the permissions `statuses: write` and `pull-requests: write`. A pull request from a fork gets neither.',
  },
  Gitea: {
    names: ['GITEA_TOKEN', 'GITHUB_TOKEN'],
    rights:
      'Give the job GITEA_TOKEN, of an account that may write to the repository, with the scopes `write:repository` and `write:issue`.',
  },
  GitLab: {
    names: ['GITLAB_TOKEN'],
    rights:
      'Give the job GITLAB_TOKEN, an access token with the scope `api` and at least the role Developer. CI_JOB_TOKEN is not enough.',
  },
} as const

const forms = {
  address: /^https?:\/\/[^\s?#]+$/,
  repository: /^(?!\.+\/)[\w.-]+\/(?!\.+$)[\w.-]+$/,
  number: /^[1-9]\d{0,14}$/,
  commit: /^[0-9a-f]{40,64}$/,
  text: /./,
} as const

/** Throws USAGE outside a pipeline of the three forges, or if a variable is missing. */
export function forgeOf(
  variables: Readonly<Record<string, string | undefined>>,
  pacing: Pick<ApiAccess, 'wait' | 'note'> = {},
): Forge {
  const has = (name: string): boolean => (variables[name] ?? '') !== ''

  function read(name: string, form: keyof typeof forms): string {
    const value = variables[name] ?? ''
    if (!forms[form].test(value)) {
      throw usage(
        has(name) ? `The variable ${name} is not a valid ${form}.` : `${name} is not set.`,
        'The pipeline sets it. If the command runs in a container, pass it on.',
      )
    }
    return form === 'address' ? withoutCredentials(value).replace(/\/+$/, '') : value
  }

  function apiOf(name: Forge['name'], address: string): ForgeApi {
    const { names, rights } = tokens[name]
    const variable = names.find(has)
    if (variable === undefined) throw usage(`${names[0]} is not set.`, rights)
    const token = read(variable, 'text').trim()
    if (!/^[!-~]+$/.test(token)) throw usage(`${variable} does not hold a token.`, rights)
    return new ForgeApi({ name, url: read(address, 'address'), token, rights, ...pacing })
  }

  if (has('GITEA_ACTIONS') || has('GITHUB_ACTIONS')) {
    const name = has('GITEA_ACTIONS') ? 'Gitea' : 'GitHub'
    const repository = read('GITHUB_REPOSITORY', 'repository')
    return actionsForge(apiOf(name, 'GITHUB_API_URL'), {
      name,
      repository: `${read('GITHUB_SERVER_URL', 'address')}/${repository}`,
      route: `/repos/${repository}`,
      eventName: read('GITHUB_EVENT_NAME', 'text'),
      eventFile: read('GITHUB_EVENT_PATH', 'text'),
      ref: variables['GITHUB_REF'] ?? '',
      commit: variables['GITHUB_SHA'] ?? '',
    })
  }
  if (has('GITLAB_CI')) {
    const commit = read('CI_COMMIT_SHA', 'commit')
    const project = 'CI_MERGE_REQUEST_PROJECT'
    const source = 'CI_MERGE_REQUEST_SOURCE_BRANCH_SHA'
    // The pipeline of a fork runs in the fork, but the number belongs to the project that it merges into.
    const owner = has(`${project}_ID`) && has(`${project}_URL`) ? project : 'CI_PROJECT'
    return gitLabForge(apiOf('GitLab', 'CI_API_V4_URL'), {
      repository: read(`${owner}_URL`, 'address'),
      route: `/projects/${read(`${owner}_ID`, 'number')}`,
      pipelineId: Number(read('CI_PIPELINE_ID', 'number')),
      commit,
      branch: variables['CI_COMMIT_BRANCH'] ?? '',
      defaultBranch: variables['CI_DEFAULT_BRANCH'] ?? '',
      isPush: variables['CI_PIPELINE_SOURCE'] === 'push',
      isInTrain: variables['CI_MERGE_REQUEST_EVENT_TYPE'] === 'merge_train',
      ...(has('CI_MERGE_REQUEST_IID') && {
        mergeRequest: {
          number: Number(read('CI_MERGE_REQUEST_IID', 'number')),
          head: has(source) ? read(source, 'commit') : commit,
        },
      }),
    })
  }
  throw usage(
    'This is not a job of GitHub Actions, GitLab CI or Gitea Actions.',
    'Run the command in a pipeline: see docs/guides/pull-requests.md.',
  )
}
