<p class="logged-in-only">Lists leave out what your user may not describe.</p>
