/**
 * The worker thread that runs secretlint. It is plain JavaScript because tests and the build load it unchanged. It
 * receives a text and replies with offsets and kinds, never with a secret.
 */
import { parentPort } from 'node:worker_threads'
import { lintSource } from '@secretlint/core'
import { creator } from '@secretlint/secretlint-rule-preset-recommend'

const rules = [{ id: '@secretlint/secretlint-rule-preset-recommend', rule: creator }]

parentPort.on('message', async (content) => {
  const source = { filePath: 'change', ext: '', contentType: 'text', content }
  const options = { config: { rules }, noPhysicFilePath: true }
  const { messages } = await lintSource({ source, options })
  parentPort.postMessage(messages.map(({ range, messageId }) => ({ at: range[0], messageId })))
})

// Signals readiness. The caller's timeout starts here.
parentPort.postMessage([])
