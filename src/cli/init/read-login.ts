/** `init --login`: the provider at which colleagues log in from the cluster's first day. */
import { loginReaders, type LoginReaders } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { readDocument } from '../../domain/formats/index.js'
import type { Session } from '../session.js'

/** Refuses before anybody has joined what genesis would refuse after. */
export async function readLogin(
  session: Session,
  { login }: { login?: string },
): Promise<LoginReaders | undefined> {
  if (login === undefined) return undefined
  const document = await readDocument(session.resolve(login))
  const fault = loginReaders(document, '')
  if (fault === null) return document as unknown as LoginReaders
  throw badInput(
    `${login}: ${fault.message}`,
    'The file has `issuer`, `clientId` and `groups`, and no secret: docs/operating/login.md#add-the-login.',
  )
}
