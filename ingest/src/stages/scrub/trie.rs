//! A dense trie over byte classes: upper and lower case are equal, so are all digits, and so is most punctuation.

/// Number of byte classes.
pub(crate) const CLASSES: usize = 64;
/// The class of whitespace and of punctuation without a class of its own.
const BOUNDARY: usize = 0;

static CLASS_OF: [u8; 256] = {
    let mut table = [0; 256];
    let mut n = 0;
    while n < table.len() {
        table[n] = match n as u8 {
            letter @ (b'a'..=b'z' | b'A'..=b'Z') => letter & 31,
            b'0'..=b'9' => 27,
            b'%' => 28,
            b'#' | b'$' => 29,
            b'@' => 30,
            0x1b => 31,
            high @ 0x80.. => 32 | (high & 31),
            _ => BOUNDARY as u8,
        };
        n += 1;
    }
    table
};

#[inline]
pub(crate) fn class(byte: u8) -> usize {
    usize::from(CLASS_OF[usize::from(byte)]) % CLASSES
}

/// Node 0 is the root; an edge to it means that there is no child.
pub(crate) struct Trie<T> {
    pub(crate) edges: Vec<[u16; CLASSES]>,
    pub(crate) values: Vec<Vec<T>>,
}

impl<T: PartialEq> Trie<T> {
    pub(crate) fn new() -> Trie<T> {
        Trie { edges: vec![[0; CLASSES]], values: vec![Vec::new()] }
    }

    pub(crate) fn get(&self, key: &[u8]) -> &[T] {
        let child =
            |node: usize, byte: &u8| Some(usize::from(self.edges[node][class(*byte)])).filter(|child| *child != 0);
        key.iter().try_fold(0, child).map_or(&[], |node| &self.values[node])
    }

    pub(crate) fn insert(&mut self, key: impl IntoIterator<Item = u8>, value: T) {
        let mut node = 0;
        for class in key.into_iter().map(class) {
            if self.edges[node][class] == 0 {
                assert!(self.edges.len() < 1 << 15, "the limits on settings keep node numbers within 15 bits");
                self.edges[node][class] = self.edges.len() as u16;
                self.edges.push([0; CLASSES]);
                self.values.push(Vec::new());
            }
            node = usize::from(self.edges[node][class]);
        }
        if !self.values[node].contains(&value) {
            self.values[node].push(value);
        }
    }
}
