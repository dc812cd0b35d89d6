/** A repository on a real Gitea, and the variables that a job of Gitea Actions gets for it. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Gitea } from '../../../cluster/testing/harness/gitea.js'
import { listOf, membersOf, textOf } from '../../../src/base/unknown-json.js'

export const route = '/repos/erin/config'

/** Erin owns the repository, and the account `pipeline` has only the rights that the manual asks for. */
export async function makeRepository(gitea: Gitea, folder: string, context: string) {
  const erin = await gitea.addUser('erin', ['all'])
  const pipeline = await gitea.addUser('pipeline', ['write:repository', 'write:issue'])

  async function call(method: string, to: string, body?: object): Promise<unknown> {
    const { status, json } = await gitea.call(erin, method, to, body)
    if (status >= 300) throw new Error(`${method} ${to}: ${status} ${JSON.stringify(json)}`)
    return json
  }
  const fields = async (method: string, to: string, body?: object) =>
    membersOf(await call(method, to, body))

  await call('POST', '/user/repos', { name: 'config', auto_init: true, private: true })
  await call('PUT', `${route}/collaborators/pipeline`, { permission: 'write' })
  await call('POST', `${route}/branch_protections`, {
    rule_name: 'main',
    enable_status_check: true,
    status_check_contexts: [context],
  })

  async function job(name: string, event: object, commit: string) {
    const file = path.join(folder, 'event.json')
    await writeFile(file, JSON.stringify(event))
    return {
      GITEA_ACTIONS: 'true',
      GITHUB_ACTIONS: 'true',
      GITEA_TOKEN: pipeline,
      GITHUB_SERVER_URL: gitea.url,
      GITHUB_API_URL: `${gitea.url}/api/v1`,
      GITHUB_REPOSITORY: 'erin/config',
      GITHUB_EVENT_NAME: name,
      GITHUB_EVENT_PATH: file,
      GITHUB_SHA: commit,
      GITHUB_ACTOR: 'erin',
      GITHUB_RUN_ID: '1',
    }
  }

  return {
    call,
    /** Commits a file to a branch, which is made from main if `isNew`. Returns the commit. */
    async push(branch: string, file: string, text: string, isNew: boolean): Promise<string> {
      const from = isNew ? 'main' : branch
      const old = await gitea.call(erin, 'GET', `${route}/contents/${file}?ref=${from}`)
      const made = await fields(old.status === 200 ? 'PUT' : 'POST', `${route}/contents/${file}`, {
        content: Buffer.from(text).toString('base64'),
        sha: membersOf(old.json)['sha'],
        branch: from,
        ...(isNew && { new_branch: branch }),
      })
      return textOf(membersOf(made['commit'])['sha'])
    },
    async open(head: string, title: string): Promise<number> {
      const pull = await fields('POST', `${route}/pulls`, { head, base: 'main', title })
      return Number(pull['number'])
    },
    /** Gitea moves the head of a pull request in the background, so this waits for `head`. */
    async pullJob(number: number, action: string, head: string) {
      for (;;) {
        const pull = await fields('GET', `${route}/pulls/${number}`)
        if (membersOf(pull['head'])['sha'] === head) {
          return job('pull_request', { action, number, pull_request: pull }, head)
        }
        await delay(100)
      }
    },
    pushJob: (commit: string) => job('push', { ref: 'refs/heads/main', after: commit }, commit),
    /** Squashes, and returns the new commit. Undefined if the protection of the branch refuses it. */
    async merge(number: number): Promise<string | undefined> {
      const pull = `${route}/pulls/${number}`
      for (;;) {
        const { status, json } = await gitea.call(erin, 'POST', `${pull}/merge`, { Do: 'squash' })
        if (status === 200) return textOf((await fields('GET', pull))['merge_commit_sha'])
        const message = textOf(membersOf(json)['message'])
        if (/status checks/i.test(message)) return undefined
        // Gitea looks for conflicts in the background.
        if (!/try again later/i.test(message)) throw new Error(`${status} ${JSON.stringify(json)}`)
        await delay(100)
      }
    },
    read: async (file: string, ref: string): Promise<string> =>
      textOf(await call('GET', `${route}/raw/${file}?ref=${ref}`)),
    status: async (commit: string): Promise<unknown> =>
      (await fields('GET', `${route}/commits/${commit}/status`))['state'],
    comments: async (number: number): Promise<string[]> =>
      listOf(await call('GET', `${route}/issues/${number}/comments`)).map((each) =>
        textOf(membersOf(each)['body']),
      ),
  }
}
