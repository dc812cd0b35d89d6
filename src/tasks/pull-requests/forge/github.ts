/** GitHub, and Gitea, whose events and routes follow GitHub's. */
import { readFile } from 'node:fs/promises'
import { readFailure } from '../../../base/failures.js'
import { isObject, membersOf, textOf } from '../../../base/unknown-json.js'
import { hasStatus, type ForgeApi } from './api.js'
import { isCommit, isWhole, type Forge, type PipelineEvent, type PullRequest } from './forge.js'
import { keepComment } from './one-comment.js'

export interface ActionsJob {
  readonly name: 'GitHub' | 'Gitea'
  readonly repository: string
  /** `/repos/OWNER/NAME` */
  readonly route: string
  readonly eventName: string
  readonly eventFile: string
  /** Each is empty if its variable is not set. */
  readonly ref: string
  readonly commit: string
}

/** Jobs for other events, such as a comment, may check out anything. */
const branchEvents: readonly string[] = ['push', 'schedule', 'workflow_dispatch']

export function actionsForge(api: ForgeApi, job: ActionsJob): Forge {
  const { name, repository, route } = job

  function pullOf(json: unknown): PullRequest {
    const fields = membersOf(json)
    const isMerged = fields['merged'] === true || textOf(fields['merged_at']) !== ''
    const mergeCommit = textOf(fields['merge_commit_sha'])
    const mergedAt = Date.parse(textOf(fields['merged_at']))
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
      ...(mergedAt > 0 && { mergedAt }),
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

  /** Only the name of the queue's branch has the number of the pull request. */
  async function queuedEvent(group: Readonly<Record<string, unknown>>): Promise<PipelineEvent> {
    const [, number] = /\/pr-(\d+)-[0-9a-f]+$/.exec(textOf(group['head_ref'])) ?? []
    const commit = textOf(group['head_sha'])
    if (number === undefined || !isCommit(commit)) throw api.unexpected('a merge group')
    return { kind: 'queued', pull: await forge.pullRequest(Number(number)), commit }
  }

  const forge: Forge = {
    name,
    repository,
    async event() {
      const event = await readEvent(job.eventFile)
      if (isObject(event['merge_group'])) return queuedEvent(event['merge_group'])
      const defaultBranch = textOf(membersOf(event['repository'])['default_branch'])
      const pushed = textOf(event['after'])
      const onBranch = { kind: 'branch', defaultBranch, commit: job.commit || pushed } as const
      if (isObject(event['pull_request'])) {
        const pull = pullOf(event['pull_request'])
        if (pull.state === 'merged')
          return { ...onBranch, branch: pull.base, pull, isOfClosing: true }
        return { kind: pull.state === 'open' ? 'pushed' : 'closed', pull }
      }
      const [, branch] = /^refs\/heads\/(.+)/.exec(job.ref || textOf(event['ref'])) ?? []
      const isDeleted = /^0+$/.test(pushed)
      if (branch === undefined || isDeleted || !branchEvents.includes(job.eventName))
        return { kind: 'other' }
      const pull = isCommit(pushed) ? await forge.mergedBy(pushed) : undefined
      // The same commit can be pushed to other branches later.
      return { ...onBranch, branch, pull: pull?.base === branch ? pull : undefined }
    },
    async headOf(branch) {
      const { commit } = membersOf(
        await api.call('GET', `${route}/branches/${encodeURIComponent(branch)}`),
      )
      return textOf(membersOf(commit)[name === 'GitHub' ? 'sha' : 'id'])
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
      const all = `${route}/issues/${number}/comments`
      const one = `${route}/issues/comments`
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
