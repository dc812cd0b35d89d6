/** The secrets to rotate when somebody leaves. */
import { keyFolderTexts } from '../../domain/secrets/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import {
  searchSecrets,
  secretsSeenBy,
  seenReasons,
  type SecretSearch,
} from '../../tasks/secret-exposure/index.js'
import type { Answer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { Notice } from '../parts/layout.js'
import { Age } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useSettled } from '../settled.js'
import { readGenesis } from './read-cluster.js'

export function useSecretSearch(): Answer<SecretSearch> {
  return useSettled(
    async () => searchSecrets(nodeClient, (await readGenesis()).genesis),
    useSigner()?.keyId ?? '',
  )
}

export function SeenSecrets({
  found,
  id,
  agents,
  isHuman,
}: {
  readonly found: SecretSearch
  readonly id: string
  readonly agents: readonly string[]
  readonly isHuman: boolean
}) {
  const secrets = secretsSeenBy(found, { name: id, ids: [id], agents })
  const hidden = found.hiddenFrom(useSigner()?.person ?? null)
  return (
    <>
      {isHuman && (
        <Notice tone="warn">
          {keyFolderTexts(id, found.keyFolders).map(escapeLine).join(' ')}
        </Notice>
      )}
      {secrets.length === 0 && hidden.length === 0 && (
        <p class="quiet">The history shows no current secret that {id} has seen.</p>
      )}
      {secrets.length > 0 && (
        <ul class="people-lines" aria-label={`Secrets that ${id} has seen`}>
          {secrets.map(({ path, why, sealedAt, sealedBy }) => (
            <li key={path}>
              <div>
                <code>
                  <UserText of={path} />
                </code>
                <p class="quiet">
                  {id} {seenReasons[why]}.{' '}
                  {sealedAt !== null && sealedBy !== null && (
                    <>
                      Last set <Age ms={sealedAt} /> by <UserText of={sealedBy} />.
                    </>
                  )}
                </p>
              </div>
              <a
                class="button"
                href={linkTo(['propose'], { path })}
                aria-label={`Rotate ${escapeLine(path)}`}
              >
                Rotate
              </a>
            </li>
          ))}
        </ul>
      )}
      {hidden.length > 0 && (
        <Notice tone="warn">
          You may not read <UserText of={hidden.join(', ')} />, so secrets may be missing here. Ask
          one of their readers to open this page.
        </Notice>
      )}
    </>
  )
}
