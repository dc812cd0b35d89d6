/** GitHub, and Gitea, whose events and routes follow GitHub's. */
import { readFile } from 'node:fs/promises'
import { readFailure } from '../../base/failures.js'
import { isObject, membersOf, textOf } from '../../base/unknown-json.js'
import { hasStatus, type ForgeApi } from './api.js'
import { eventOf, isCommit, isWhole, type Forge, type PullRequest } from './forge.js'
import { keepComment } from './one-comment.js'

export interface ActionsJob {
  readonly name: 'GitHub' | 'Gitea'
  readonly repository: string
  /** `/repos/OWNER/NAME` */
  readonly route: string
  readonly eventName: string
  readonly eventFile: string
}

export function actionsForge(api: ForgeApi, job: ActionsJob): Forge {
  const { name, repository, route } = job

  function pullOf(json: unknown): PullRequest {
    const fields = membersOf(json)
    const isMerged = fields['merged'] === true || textOf(fields['merged_at']) !== ''
    const mergeCommit = textOf(fields['merge_commit_sha'])
    const pull: PullRequest = {
      number: Number(fields['number']),
      state: isMerged ? 'merged' : fields['state'] === 'closed' ? 'closed' : 'open',
      title: textOf(fields['title']),
      head: textOf(membersOf(fields['head'])['sha']),
      base: textOf(membersOf(fields['base'])['ref']),
      author: textOf(membersOf(fields['user'])['login']),
      url: textOf(fields['html_url']),
      // For an open pull request, GitHub names a trial merge here.
      ...(isMerged && isCommit(mergeCommit) && { mergeCommit }),
    }
    if (!isWhole(pull)) throw api.unexpected('a pull request')
    return pull
  }

  async function pullsWith(commit: string): Promise<readonly unknown[]> {
    if (name === 'GitHub') return api.list(`${route}/commits/${commit}/pulls`)
    try {
      return [await api.call('GET', `${route}/commits/${commit}/pull`)]
    } catch (thrown) {
      if (!hasStatus(thrown, 404)) throw thrown
      // Gitea gives the same answer if the token may not see the repository. Then this call fails too.
      await api.call('GET', route)
      return []
    }
  }

  const forge: Forge = {
    name,
    repository,
    async event() {
      const event = await readEvent(job.eventFile)
      if (isObject(event['pull_request'])) return eventOf(pullOf(event['pull_request']))
      const commit = textOf(event['after'])
      const isPush = job.eventName === 'push' && isCommit(commit) && /[^0]/.test(commit)
      const pull = isPush ? await forge.mergedBy(commit) : undefined
      // The same commit can be pushed to other branches later.
      return eventOf(event['ref'] === `refs/heads/${pull?.base ?? ''}` ? pull : undefined)
    },
    pullRequest: async (number) => pullOf(await api.call('GET', `${route}/pulls/${number}`)),
    mergedBy: async (commit) =>
      (await pullsWith(commit)).map(pullOf).find(({ mergeCommit }) => mergeCommit === commit),
    async report({ number, head }, context, { state, summary, link, comment }) {
      const status = await api.call('POST', `${route}/statuses/${head}`, {
        state,
        context,
        description: summary,
        ...(link !== undefined && { target_url: link }),
      })
      // The token of a job on GitHub may not read /user, but the status names its account.
      const author = membersOf(status)['creator'] ?? (await api.call('GET', '/user'))
      const [all, one] = [`${route}/issues/${number}/comments`, `${route}/issues/comments`]
      const routes = { all, one, edit: 'PATCH', authorField: 'user' } as const
      await keepComment(api, routes, { context, text: comment, author })
    },
  }
  return forge
}

async function readEvent(file: string): Promise<Readonly<Record<string, unknown>>> {
  try {
    return membersOf(JSON.parse(await readFile(file, 'utf8')))
  } catch (thrown) {
    throw readFailure(file, thrown)
  }
}
