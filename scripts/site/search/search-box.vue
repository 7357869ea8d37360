<script lang="ts">
import MiniSearch from "minisearch";
import { stem } from "porter2";
import { ref, shallowRef } from "vue";
import { Search } from "./search.ts";
import sectionsUrl from "./sections.json?url";

// These outlive the box, so that it opens again at once and with the last query.
const search = shallowRef<Search>();
const query = ref("");

async function loadSearch(): Promise<Search> {
  const response = await fetch(sectionsUrl);
  return new Search(await response.json(), { MiniSearch, stem });
}
</script>

<script setup lang="ts">
import { useRouter, withBase } from "vitepress";
import { computed, onMounted, watch } from "vue";

const emit = defineEmits<{ close: [] }>();
const router = useRouter();
const dialog = ref<HTMLDialogElement>();
const input = ref<HTMLInputElement>();
const selected = ref(0);
const hasFailed = ref(false);
const results = computed(() => search.value?.find(query.value) ?? []);
const status = computed(() => {
  if (hasFailed.value) return "The search could not be loaded. Reload the page.";
  if (search.value === undefined) return "Loading the search …";
  if (query.value.trim() === "")
    return "Type a question, some words, or a name such as retention.ms.";
  return results.value.length === 0 ? `No results for "${query.value}"` : "";
});

watch(results, () => select(0), { flush: "post" });

onMounted(async () => {
  dialog.value?.showModal();
  input.value?.select();
  try {
    search.value ??= await loadSearch();
  } catch {
    hasFailed.value = true;
  }
});

function select(position: number): void {
  selected.value = (position + results.value.length) % Math.max(1, results.value.length);
  document.getElementById(`result-${selected.value}`)?.scrollIntoView({ block: "nearest" });
}

/** The dialog reports its closing only with the next frame, which would close a search that was opened meanwhile. */
function close(): void {
  dialog.value?.close();
  emit("close");
}

function openSelected(): void {
  const result = results.value[selected.value];
  if (result === undefined) return;
  close();
  void router.go(withBase(`/${result.url}`));
}
</script>

<template>
  <Teleport to="body">
    <dialog ref="dialog" aria-label="Search" @close="emit('close')" @click.self="close">
      <form @submit.prevent="openSelected">
        <input
          ref="input"
          v-model="query"
          type="search"
          placeholder="Search"
          aria-label="Search"
          aria-controls="results"
          :aria-activedescendant="results.length > 0 ? `result-${selected}` : undefined"
          maxlength="300"
          autocapitalize="off"
          autocomplete="off"
          spellcheck="false"
          enterkeyhint="go"
          @keydown.down.prevent="select(selected + 1)"
          @keydown.up.prevent="select(selected - 1)"
          @keydown.esc.prevent="close"
        />
        <button type="button" @click="close">Close</button>
      </form>
      <p role="status">{{ status }}</p>
      <div id="results" role="listbox" aria-label="Results">
        <a
          v-for="(result, position) in results"
          :id="`result-${position}`"
          :key="result.url"
          class="result"
          role="option"
          :aria-selected="position === selected"
          :href="withBase(`/${result.url}`)"
          @focus="selected = position"
          @click="close"
        >
          <span class="path">{{ result.parents.join(" › ") }}</span>
          <span class="title">{{ result.title }}</span>
          <span class="excerpt">
            <template v-for="{ text, isMatch } in result.excerpt">
              <mark v-if="isMatch">{{ text }}</mark>
              <template v-else>{{ text }}</template>
            </template>
          </span>
        </a>
      </div>
    </dialog>
  </Teleport>
</template>

<style scoped>
dialog[open] {
  display: flex;
  flex-direction: column;
  width: min(100vw - 60px, 820px);
  max-height: calc(100dvh - 96px);
  margin: 48px auto;
  padding: 0;
  border: 1px solid var(--vp-c-divider);
  border-radius: 8px;
  background: var(--vp-c-bg);
  color: var(--vp-c-text-1);
}

dialog::backdrop {
  background: rgb(0 0 0 / 60%);
}

form {
  display: flex;
  gap: 12px;
  padding: 12px;
}

input {
  flex: 1;
  min-width: 0;
  padding: 8px 12px;
  border: 1px solid var(--vp-c-brand-1);
  border-radius: 6px;
  font-size: 16px;
}

button,
p,
.path,
.excerpt {
  color: var(--vp-c-text-2);
  font-size: 14px;
}

p:not(:empty) {
  padding: 0 12px 12px;
}

#results {
  overflow-y: auto;
  overscroll-behavior: contain;
}

p,
.result {
  overflow-wrap: anywhere;
}

.result {
  display: grid;
  padding: 8px 12px;
  border-top: 1px solid var(--vp-c-divider);
  line-height: 20px;
}

.result:is(:hover, [aria-selected="true"]) {
  background: var(--vp-c-default-soft);
}

.path {
  font-size: 12px;
}

.title {
  color: var(--vp-c-brand-1);
  font-weight: 600;
}

mark {
  background: none;
  color: var(--vp-c-text-1);
  font-weight: 600;
}

@media (max-width: 767px) {
  dialog[open] {
    width: 100vw;
    max-width: none;
    height: 100dvh;
    max-height: none;
    margin: 0;
    border: 0;
    border-radius: 0;
  }
}
</style>
