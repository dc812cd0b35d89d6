/** Decides whether a key file is private enough. A key that is mounted for a service cannot have mode 0600. */
import { realpath } from 'node:fs/promises'
import path from 'node:path'

interface Permissions {
  readonly mode: number
  readonly uid: number
}

/** Returns what is wrong and what to do, or null. `ownUid` is the user of this process. */
export async function whyExposed(
  file: string,
  { mode, uid }: Permissions,
  ownUid: number | undefined = process.getuid?.(),
): Promise<string | null> {
  // Windows has no such mode bits.
  if (process.platform === 'win32' || (mode & 0o077) === 0) return null
  const isGivenByRoot = uid === 0 && ownUid !== 0
  // Root has shared the key with one group, as `fsGroup` and systemd's credentials do.
  if (isGivenByRoot && (mode & 0o037) === 0) return null
  if ((mode & 0o022) === 0 && (await isInKubernetesVolume(file))) return null
  const found = `other users can access it (mode ${(mode & 0o777).toString(8).padStart(4, '0')})`
  return isGivenByRoot
    ? `${found}; have root give it mode 0440 and your group (in Kubernetes: \`defaultMode: 0440\` and \`fsGroup\`)`
    : `${found}; run \`chmod 600 ${file}\``
}

/**
 * The kubelet writes a Secret into a folder such as `..2026_01_31_12_00_00.123`, and links `..data` to it. Only the
 * containers that mount the volume can see it, so its default mode 0644 exposes nothing.
 */
async function isInKubernetesVolume(file: string): Promise<boolean> {
  try {
    for (let at = await realpath(file); at !== path.dirname(at); at = path.dirname(at)) {
      if (!path.basename(at).startsWith('..')) continue
      return (await realpath(path.join(path.dirname(at), '..data'))) === at
    }
    return false
  } catch {
    return false
  }
}
