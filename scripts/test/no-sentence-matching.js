/**
 * A lint rule: code must not look for words in a sentence, because it breaks in silence when somebody rewords that.
 *
 * The rule uses no types. It knows a sentence by the name of its variable, or by the words that are looked for.
 * Trimming punctuation and splitting into lines are layout, and pass.
 */

/** The last word in the name of a variable or field that holds a sentence. */
const sentenceNames = new Set([
  'advice',
  'detail',
  'failure',
  'finding',
  'message',
  'next',
  'problem',
  'rationale',
  'reason',
  'sentence',
  'summary',
  'title',
  'warning',
  'why',
])

const sentenceFunctions = /^(messageOf|causeMessageOf|plainWords|plainReason|distanceText)$/
const recordedTables = /^(machine|origin|approval|rule|field)Text$/

const searches = /^(startsWith|endsWith|includes|indexOf|lastIndexOf)$/
const parses = /^(match|matchAll|search|replace|replaceAll|split)$/

const word = /[a-z]{3}|[a-z]{2} | [a-z]{2}/i
const twoWords = /[A-Za-z][a-z] [a-z]{2}/
const sentenceStart = /^\W*[A-Z][a-z]+ [a-z]{2}/

function nameOf(node) {
  if (node.type !== 'MemberExpression') return node.name ?? ''
  return String((node.computed ? node.property.value : node.property.name) ?? '')
}

/** Also true for what is made of a sentence, such as `(error?.message ?? '').trim()`. */
function isSentence(node) {
  switch (node?.type) {
    case 'Identifier':
    case 'MemberExpression':
      return sentenceNames.has(
        nameOf(node)
          .split(/(?=[A-Z])/)
          .at(-1)
          .toLowerCase(),
      )
    case 'ChainExpression':
    case 'TSAsExpression':
      return isSentence(node.expression)
    case 'LogicalExpression':
      return isSentence(node.left)
    case 'CallExpression':
      return (
        sentenceFunctions.test(nameOf(node.callee)) ||
        isSentence(node.callee.object ?? node.arguments[0])
      )
    default:
      return false
  }
}

function isRecordedText(node) {
  const { object } = node.callee ?? node
  return recordedTables.test(object?.name ?? '')
}

/** Returns the fixed text of a literal, without the escapes and classes of a pattern. Undefined for anything else. */
function wordsOf(node) {
  if (node.regex !== undefined) {
    return node.regex.pattern.replace(
      /\\[pPu]\{.*?\}|\\u\w{4}|\\.|\[(\\.|[^\]\\])*\]|\?<\w+>/g,
      '_',
    )
  }
  if (node.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.cooked).join('_')
  if (node.type === 'NewExpression' && node.callee.name === 'RegExp') {
    return node.arguments.map(wordsOf)[0]
  }
  return typeof node.value === 'string' ? node.value : undefined
}

export const noSentenceMatching = {
  meta: {
    type: 'problem',
    messages: {
      matched:
        'Decide by a code or a field, not by the words of a sentence. For a recorded text, use base/refusals/read-texts.ts. If another program wrote it, disable this rule and name that program.',
    },
  },
  create(context) {
    function definitionOf(node) {
      if (node.type !== 'Identifier') return undefined
      let scope = context.sourceCode.getScope(node)
      while (scope !== null && !scope.set.has(node.name)) scope = scope.upper
      return scope?.set.get(node.name).defs[0]
    }

    /** Follows a name to the value of its constant, if that is in this file. */
    function resolve(node) {
      const definition = definitionOf(node)
      const isConstant =
        definition?.parent?.kind === 'const' && definition.node.id.type === 'Identifier'
      return (isConstant && definition.node.init) || node
    }

    function looksForWords(subject, given, isSearch) {
      const sought = resolve(given)
      const words = wordsOf(sought)
      if (isRecordedText(sought)) return true
      // A search for a value that is known only at run time, as to avoid saying it twice, survives any rewording.
      if (words === undefined) {
        return isSentence(subject) && definitionOf(sought)?.type === 'ImportBinding'
      }
      if (isSentence(subject)) return word.test(words)
      // Many patterns have several words because they read users' files.
      return (isSearch ? twoWords : sentenceStart).test(words)
    }

    /** One word is a code, as in `why === 'rollback'`. */
    function equalsSentence(subject, given) {
      const other = resolve(given)
      const words = wordsOf(other) ?? ''
      if (isRecordedText(other)) return true
      return twoWords.test(words) && (isSentence(subject) || words.endsWith('.'))
    }

    const report = (node) => context.report({ node, messageId: 'matched' })
    return {
      'CallExpression[callee.type="MemberExpression"][arguments.length>0]'(node) {
        const method = nameOf(node.callee)
        const { object } = node.callee
        const [first] = node.arguments
        if (method === 'test' || method === 'exec') {
          if (looksForWords(first, object, false)) report(node)
        } else if (searches.test(method) || parses.test(method)) {
          if (looksForWords(object, first, searches.test(method))) report(node)
        }
      },
      'BinaryExpression[operator=/^[!=]==?$/]'(node) {
        const { left, right } = node
        if (equalsSentence(left, right) || equalsSentence(right, left)) report(node)
      },
      'SwitchCase[test]'(node) {
        if (equalsSentence(node.parent.discriminant, node.test)) report(node)
      },
    }
  },
}
