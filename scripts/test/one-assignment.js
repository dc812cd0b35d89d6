/** A lint rule: `const [a, b] = [x, y]` makes the reader pair names and values by counting. A swap may stay. */

const runsCode = /^(Call|New|Await|Yield|Assignment|Update|TaggedTemplate)Expression$/
const isLiteralList = /^(Array|Object)Expression$/

/** Returns the targets with their values, if a list of several is assigned to as many targets. */
function pairsOf(pattern, given) {
  const list = given?.type === 'TSAsExpression' ? given.expression : given
  if (pattern.type !== 'ArrayPattern' || list?.type !== 'ArrayExpression') return undefined
  const isPlain = (one) => one !== null && !/^(Rest|Spread)Element$/.test(one.type)
  const { elements: targets } = pattern
  if (targets.length < 2 || targets.length !== list.elements.length) return undefined
  if (![...targets, ...list.elements].every(isPlain)) return undefined
  return targets.map((target, at) => ({ target, value: list.elements[at] }))
}

export const oneAssignment = {
  meta: {
    type: 'suggestion',
    fixable: 'code',
    messages: { several: 'Write one statement for each assignment.' },
  },
  create(context) {
    const { sourceCode } = context
    const textOf = (node) => sourceCode.getText(node)
    const has = (node, test) =>
      test(node) ||
      sourceCode.visitorKeys[node.type].some((key) =>
        [node[key]].flat().some((child) => child && has(child, test)),
      )

    /** `lines` is undefined where a person has to decide. */
    function report(statement, lines) {
      const { parent } = statement
      const isInBlock = /^(Program|BlockStatement|SwitchCase)$/.test(parent.type)
      const canFix =
        lines !== undefined &&
        parent.init !== statement &&
        sourceCode.getCommentsInside(statement).length === 0
      const text = lines?.join(';\n')
      context.report({
        node: statement,
        messageId: 'several',
        fix: canFix
          ? (fixer) => fixer.replaceText(statement, isInBlock ? `${text};` : `{${text}}`)
          : null,
      })
    }

    function checkDeclaration(node) {
      const isExported = node.parent.type === 'ExportNamedDeclaration'
      const statement = isExported ? node.parent : node
      const keyword = `${isExported ? 'export ' : ''}${node.kind}`
      if (node.declarations.length > 1) {
        const lines = node.declarations.map((one) => `${keyword} ${textOf(one)}`)
        // The head of a loop has room for only one statement.
        if (node.parent.init !== node) report(statement, lines)
        return
      }
      const [{ id, init }] = node.declarations
      const pairs = pairsOf(id, init)
      if (pairs === undefined) return
      const cast = init.type === 'TSAsExpression' ? textOf(init.typeAnnotation) : undefined
      // A default replaces only undefined, and `??` also null.
      const isSimple =
        !id.typeAnnotation &&
        (cast ?? 'const') === 'const' &&
        pairs.every(({ target }) => target.type !== 'AssignmentPattern')
      const lines = pairs.map(({ target, value }) => {
        const end = cast !== undefined && isLiteralList.test(value.type) ? ' as const' : ''
        return `${keyword} ${textOf(target)} = ${textOf(value)}${end}`
      })
      report(statement, isSimple ? lines : undefined)
    }

    function checkAssignment({ left, right, parent }) {
      const pairs = pairsOf(left, right)
      if (pairs === undefined) return
      const isSwap = pairs.some(({ target }, at) =>
        pairs
          .slice(at + 1)
          .some(({ value }) => has(value, (part) => textOf(part) === textOf(target))),
      )
      if (isSwap) return
      // Code that runs for a later value may read an earlier target, or throw before it is set.
      const isSimple =
        pairs.slice(1).every(({ value }) => !has(value, ({ type }) => runsCode.test(type))) &&
        pairs.every(({ target }) => /^(Identifier|MemberExpression)$/.test(target.type))
      const lines = pairs.map(({ target, value }) => `${textOf(target)} = ${textOf(value)}`)
      report(parent, isSimple ? lines : undefined)
    }

    return {
      VariableDeclaration: checkDeclaration,
      'ExpressionStatement > AssignmentExpression': checkAssignment,
      'ExpressionStatement > AssignmentExpression[right.operator="="]': ({ parent }) =>
        report(parent, undefined),
    }
  },
}
