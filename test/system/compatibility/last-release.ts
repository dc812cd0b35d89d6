/** Finds the last release in the changelog, and builds it from git. */
import { releasedBuild } from '../../../cluster/testing/chaos/builds.js'
import { readRepositoryFile } from '../../support/repository.js'

// The first section is about this build, also in the commit of a release.
const [, own = '', last = ''] = readRepositoryFile('CHANGELOG.md').split(/^## /m)

export const changesSinceRelease = own
export const lastRelease = last.slice(0, last.indexOf('\n'))

/** Returns `dist/` of the release. */
export async function buildRelease(version: string): Promise<string> {
  const build = await releasedBuild(version)
  if (build !== undefined) return build
  throw new Error(
    `Git has no commit of version ${version}. Use a clone with its history (git fetch --unshallow).`,
  )
}
