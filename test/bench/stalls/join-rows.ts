/** The rows of the mailbox for requests to join. */
import { fetchPublicFiles } from '../../../src/client/api/index.js'
import { certificatesIn, summaryOf } from '../../../src/base/certificates.js'
import { signInvitation, signRequest } from '../../../src/client/api/invitations/index.js'
import { makeKeyRequest } from '../../../src/tasks/provisioning/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import type { Row } from './cluster-driver.js'

export const joinRows: readonly Row[] = [
  {
    name: 'hand in a request to join, and list the requests',
    covers: [
      'Invitations.GetFiles',
      'Invitations.HandIn',
      'Invitations.ListRequests',
      'GET /join-requests',
      'POST /join-requests',
      'GET /passkeys',
      'GET /login',
    ],
    async run(driver) {
      const { client, leader, nodes, people } = driver
      const { clusterId } = people
      const { ca } = driver.cluster.running.file
      const caPins = certificatesIn(ca).map((one) => summaryOf(one).fingerprint)
      const nowMs = Date.now()
      const invitation = await signInvitation(
        { nodes, caPins, restores: [] },
        { clusterId, adds: 'person', id: 'guest', groups: [], notAfter: nowMs + 60_000 },
        people.signers.alice,
      )
      await fetchPublicFiles(invitation, 10_000)
      const holder = { clusterId, person: 'guest', nowMs }
      const key = await makeKeyRequest(holder, generateSigner(), ['approve'])
      const request = signRequest(invitation, { key })
      await client.mailbox.handIn(leader.client, request)
      const headers = { 'content-type': 'application/json' }
      await driver.get('/join-requests', { method: 'POST', headers, body: JSON.stringify(request) })
      await client.mailbox.list(leader.client, { person: 'bob' })
      await driver.get('/join-requests?person=bob')
      await driver.get('/passkeys?person=bob')
      await driver.get('/login')
    },
  },
]
