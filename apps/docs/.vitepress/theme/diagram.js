import { useData } from 'vitepress'
import { defineComponent, h, onMounted, ref, watch } from 'vue'

let nextId = 0

/** Renders a Mermaid diagram in the current colour scheme. Mermaid is large, so it loads lazily. */
export const Diagram = defineComponent({
  props: { source: { type: String, required: true } },
  setup(props) {
    const { isDark } = useData()
    const svg = ref('')
    const render = async () => {
      const { default: mermaid } = await import('mermaid')
      mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' })
      svg.value = (await mermaid.render(`diagram-${nextId++}`, props.source)).svg
    }
    onMounted(render)
    watch(isDark, render)
    return () => h('div', { class: 'diagram', innerHTML: svg.value })
  },
})
